// npm runs this before it packs a checkout, also for an installation from git. It is JavaScript, because Node strips no
// types below node_modules.
import { spawnSync } from 'node:child_process';
import { existsSync, lstatSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = realpathSync(fileURLToPath(new URL('..', import.meta.url)));
const { env } = process;
const has = path => existsSync(join(ROOT, path));

function run(command) {
  // npm's stdout stays its own.
  const { status } = spawnSync(command, { cwd: ROOT, shell: true, stdio: ['ignore', process.stderr, process.stderr] });
  if (status !== 0) process.exit(1);
}

function refuse(text) {
  process.stderr.write(`error: ${text}\n`);
  process.exit(1);
}

const isGlobal = env.npm_config_global === 'true' || env.npm_config_location === 'global';
/** `npm ci` and every `npx quorate` in a checkout run this script, too. They need no package. */
const isWorkInCheckout =
  !isGlobal &&
  ['ci', 'install', 'exec'].includes(env.npm_command) &&
  existsSync(env.npm_config_local_prefix) &&
  realpathSync(env.npm_config_local_prefix) === ROOT;

/** These undo the options that are inherited from the command that runs this script. */
const IN_CHECKOUT = '--global=false --location=project --dry-run=false';

if (has('scripts/compile.ts') && !isWorkInCheckout) {
  // npm sets the first variable while it prepares its temporary clone of a git repository.
  if (env._PACOTE_NO_PREPARE_ && isGlobal && env.npm_config_install_links !== 'true')
    refuse('INSTALL_LINKS_NEEDED: npm would link to a temporary clone; repeat the command with --install-links');
  if (has('node_modules') && lstatSync(join(ROOT, 'node_modules')).isSymbolicLink())
    refuse('MODULES_LINKED: npm would leave out dependencies, because node_modules is a link; remove the link');
  if (!has('node_modules/rolldown')) run(`npm ci ${IN_CHECKOUT} --include=dev --include=optional`);
  run('node scripts/compile.ts');
}
