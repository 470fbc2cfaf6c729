/** Installs other people's programs for long tests, once for each machine, and runs them. */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Runs a script, and returns what it has printed. Fails with that if it does. */
export const sh = (script: string, cwd: string, env: Readonly<Record<string, string>> = {}): Promise<string> =>
  new Promise((resolve, reject) =>
    execFile(
      'bash',
      ['-ec', script],
      { cwd, env: { ...process.env, ...env }, maxBuffer: 2 ** 26 },
      (error, stdout, stderr) =>
        error ? reject(new Error(`${script}\n${stdout.slice(-20_000)}${stderr.slice(-20_000)}`)) : resolve(stdout),
    ),
  );

/** Runs `script` in a directory of that name, unless it has succeeded there before. Returns the directory. */
export async function installed(name: string, script: string): Promise<string> {
  const directory = join(process.env.TEST_LASTING_DIRECTORY ?? tmpdir(), 'quorate-outside-clients', name);
  if (existsSync(join(directory, 'installed'))) return directory;
  mkdirSync(directory, { recursive: true });
  await sh(script, directory);
  writeFileSync(join(directory, 'installed'), '');
  return directory;
}

/** Installs the packages of Debian that are missing. On other systems, and without root, that is left to the user. */
export async function debianPackages(...names: readonly string[]): Promise<void> {
  if (process.getuid?.() !== 0 || !existsSync('/etc/debian_version')) return;
  const env = { NAMES: names.join(' '), DEBIAN_FRONTEND: 'noninteractive' };
  await sh('dpkg -s $NAMES || { apt-get update -qq; apt-get install -y -qq $NAMES; }', tmpdir(), env);
}

/**
 * Installs packages of conda-forge, such as `vault` or `kubernetes-server=1.34`, and returns the directory of their
 * programs. Needs micromamba.
 */
export async function condaPrograms(...packages: readonly string[]): Promise<string> {
  const script = `rm -rf env; micromamba create -y -q -p "$PWD/env" -c conda-forge ${packages.join(' ')}`;
  return join(await installed(`conda-${packages.join('-').replaceAll('=', '-')}`, script), 'env', 'bin');
}

/** Returns a directory with the jars of these `group:artifact:version`, and of what they need, in `lib`. Needs Maven. */
export function mavenJars(name: string, artifacts: readonly string[]): Promise<string> {
  const coordinates = (artifact: string) =>
    artifact.replace(/(.+):(.+):(.+)/, '<groupId>$1</groupId><artifactId>$2</artifactId><version>$3</version>');
  const dependencies = artifacts.map(artifact => `<dependency>${coordinates(artifact)}</dependency>`).join('');
  const project = `<modelVersion>4.0.0</modelVersion>${coordinates('t:t:1')}<dependencies>${dependencies}</dependencies>`;
  return installed(
    name,
    `echo '<project>${project}</project>' > pom.xml; mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib`,
  );
}
