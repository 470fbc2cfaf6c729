/** Apache Kafka for long tests: brokers in KRaft mode, on loopback. Needs Java and Maven. */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { choosePorts } from '../../cli/network/ports.ts';
import { killWithParent } from '../../client/watchdog.ts';
import { mavenJars, sh } from './outside-programs.ts';

const VERSION = '4.4.0';
const JAVA_OPTIONS = ['-Xmx512m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];
const START_MS_MAX = 300_000;

interface Cluster {
  readonly id: string;
  readonly controller: string;
}

export interface KafkaOptions {
  /** Further listeners: the security protocol of each name, and the host that it advertises. */
  readonly listeners?: Readonly<Record<string, { readonly protocol: string; readonly host?: string }>>;
  /** Makes it a further broker, with this number, of the cluster whose first broker is also the controller. */
  readonly joins?: { readonly cluster: Cluster; readonly nodeId: number };
  readonly settings?: Readonly<Record<string, string | number>>;
}

export type Kafka = Awaited<ReturnType<typeof startKafka>>;

/** Keeps its files in `directory`. */
export async function startKafka(directory: string, options: KafkaOptions = {}) {
  const jars = await mavenJars(`kafka-${VERSION}`, [
    `org.apache.kafka:kafka_2.13:${VERSION}`,
    `org.apache.kafka:kafka-tools:${VERSION}`,
    'org.slf4j:slf4j-api:2.0.20',
    'org.slf4j:slf4j-simple:2.0.20',
  ]);
  const java = [...JAVA_OPTIONS, '-cp', join(jars, 'lib', '*')];
  const listeners: NonNullable<KafkaOptions['listeners']> = {
    CONTROLLER: { protocol: 'PLAINTEXT' },
    OPEN: { protocol: 'PLAINTEXT' },
    ...options.listeners,
  };
  const names = Object.keys(listeners);
  const ports = await choosePorts(0, names.length);
  const addressOf = (name: string, host = '127.0.0.1') => `${host}:${ports[names.indexOf(name)]!.rpc}`;
  const { joins } = options;
  const cluster: Cluster = joins?.cluster ?? {
    id: randomBytes(16).toString('base64url'),
    controller: addressOf('CONTROLLER'),
  };
  const served = joins ? names.slice(1) : names;
  const settings = {
    'process.roles': joins ? 'broker' : 'broker,controller',
    'node.id': joins?.nodeId ?? 1,
    'controller.quorum.voters': `1@${cluster.controller}`,
    'controller.listener.names': 'CONTROLLER',
    'inter.broker.listener.name': 'OPEN',
    listeners: served.map(name => `${name}://${addressOf(name)}`),
    'advertised.listeners': served.map(name => `${name}://${addressOf(name, listeners[name]!.host)}`),
    'listener.security.protocol.map': names.map(name => `${name}:${listeners[name]!.protocol}`),
    'log.dirs': join(directory, 'kafka-data'),
    'log.cleaner.dedupe.buffer.size': 2 ** 23,
    'offsets.topic.replication.factor': 1,
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.replication.factor': 1,
    'transaction.state.log.min.isr': 1,
    'transaction.state.log.num.partitions': 1,
    'group.initial.rebalance.delay.ms': 0,
    // A broker that was killed may register again after this.
    'broker.session.timeout.ms': 6_000,
    'broker.heartbeat.interval.ms': 500,
    ...options.settings,
  };
  const [properties, log] = [join(directory, 'kafka.properties'), join(directory, 'kafka.log')];
  const lines = Object.entries(settings).map(([key, value]) => `${key}=${value}\n`);
  writeFileSync(properties, lines.join(''));

  /** Runs a class of Apache's with arguments for a shell, and returns its stdout. */
  const run = (main: string, args: string) => sh(`java '${java.join("' '")}' ${main} ${args}`, directory);
  let child: ChildProcess;
  let closed: Promise<unknown>;

  async function start(): Promise<void> {
    const output = openSync(log, 'w');
    child = spawn('java', [...java, 'kafka.Kafka', properties], { stdio: ['ignore', output, output] });
    closed = once(child, 'close').finally(killWithParent(child).cancel);
    closeSync(output);
    for (const deadline = Date.now() + START_MS_MAX; !readFileSync(log, 'utf8').includes('Kafka Server started');) {
      if (child.exitCode !== null || Date.now() > deadline)
        throw new Error(`Kafka does not start: ${readFileSync(log, 'utf8').slice(-5_000)}`);
      await sleep(100);
    }
  }

  await run('kafka.tools.StorageTool', `format -c ${properties} --cluster-id=${cluster.id}`);
  await start();
  const address = addressOf('OPEN');
  const tool = (main: string, args: string) => run(main, `--bootstrap-server ${address} ${args}`);
  return {
    /** Of a listener without TLS or login. */
    address,
    addressOf,
    cluster,
    run,
    tool,
    start,
    async kill(): Promise<void> {
      child.kill('SIGKILL');
      await closed;
    },
  };
}
