/** Installs other people's clients by name, once. Needs Go, Maven, Java and Python. */
import { installed, mavenJars } from '../../../../../support/outside-programs.ts';

/** With `env/bin/python`, and the sources of kazoo. */
export const python = () =>
  installed(
    'python',
    `python3 -m venv env
    env/bin/pip -q install pytest pytest-timeout pyOpenSSL pyjks objgraph 'patroni[etcd3,psycopg2-binary]==4.1.6'
    env/bin/pip -q download --no-deps --no-binary kazoo kazoo==2.11.0
    tar xzf kazoo-2.11.0.tar.gz --strip-components 1`,
  );

/** With the jars of ZooKeeper, of what its server needs, and of Curator in `lib`. */
export const java = () =>
  mavenJars('zookeeper', [
    'org.apache.zookeeper:zookeeper:3.9.3',
    'commons-cli:commons-cli:1.5.0',
    'io.dropwizard.metrics:metrics-core:4.1.12.1',
    'org.xerial.snappy:snappy-java:1.1.10.5',
    'org.apache.curator:curator-recipes:5.9.0',
  ]);

/** With the program `etcd`. Those of conda-forge and Debian are older than the API that the gateway serves. */
export const etcd = () =>
  installed(
    'etcd',
    `rm -f go.mod; go mod init outside; go get go.etcd.io/etcd/server/v3@v3.6.8
    go build -o etcd go.etcd.io/etcd/server/v3`,
  );

/** With `concurrency.test`: etcd's own tests of its recipes, which take their server from ETCD_ENDPOINT. */
export const go = () =>
  installed(
    'go',
    `rm -f go.mod; go mod init outside
    tests=$(go mod download -json go.etcd.io/etcd/tests/v3@v3.6.17 | sed -n 's/.*"Dir": "\\(.*\\)",/\\1/p')
    for name in {,example_}{election,mutex} session example_stm; do
      sed -e '/framework\\/integration"/d' -e 's/integration2.NewClient(t, /clientv3.New(/' \\
        "$tests/integration/clientv3/concurrency/$name"_test.go > "$name"_test.go
    done
    printf 'package concurrency_test\\nimport "os"\\nfunc exampleEndpoints() []string { return []string{os.Getenv("ETCD_ENDPOINT")} }\\n' > main_test.go
    echo 'func forUnitTestsRunInMockedContext(_ func(), example func()) { example() }' >> main_test.go
    go get go.etcd.io/etcd/client/v3@v3.6.17; go mod tidy; go test -c -o concurrency.test`,
  );
