/**
 * Reads `config.toml`: parsed strictly, completed with defaults and overridden by environment variables. An unknown key
 * is an error, with a suggestion of the key that was probably meant: silently ignoring it would leave the operator with
 * a setting that has no effect.
 */
import { readFileSync } from 'node:fs';
import { parse, stringify, TomlError } from 'smol-toml';
import { decodeText } from '../../client/text/decode-text.ts';
import { err, type Fault, FaultError, ok, type Result, unwrap } from '../../ledger/types/errors.ts';
import { didYouMean } from '../../ledger/types/support/edit-distance.ts';
import { type Config, type ConfigValues, environmentName, type Setting, sections } from './settings.ts';

/**
 * Verification threads, unless a setting says how many. One keeps up with the event loop, four check a block quickly.
 */
const VERIFY_WORKERS_MAX = 4;

export { type Config, type ConfigValues, LOG_LEVELS, signerAddressText } from './settings.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

const FILE_DEPTH_MAX = 8;
const PREFIX = 'QUORATE_';

/**
 * Loads the configuration from the file at `path`. Throws a {@link FaultError} if it is missing, unreadable or invalid.
 */
export function loadConfig(path: string, environment: Environment): Config {
  let text: string;
  try {
    text = decodeText(readFileSync(path));
  } catch (error) {
    throw new FaultError(unreadable(path, error as NodeJS.ErrnoException));
  }
  return unwrap(parseConfig(text, environment, path));
}

function unreadable(path: string, error: NodeJS.ErrnoException): Fault {
  const missing = error.code === 'ENOENT';
  return {
    code: missing ? 'CONFIG_MISSING' : 'CONFIG_UNREADABLE',
    message: missing ? `there is no ${path}` : `${path} cannot be read: ${error.code}`,
    hint: missing ? 'give the directory of a node, or create one with quorate node create' : 'check its permissions',
    data: { file: path },
  };
}

/**
 * Parses `text` and applies the overrides from `environment`. Returns the first fault, in the order of the settings.
 */
export function parseConfig(text: string, environment: Environment, file = 'config.toml'): Result<Config, Fault> {
  let document: Record<string, unknown>;
  try {
    document = parse(text, { unsafeKeyBehaviour: 'throw', maxDepth: FILE_DEPTH_MAX });
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    return err(syntaxFault(error, file));
  }
  const nameFault = checkNames(document, text, file) ?? checkEnvironment(environment);
  if (nameFault) return err(nameFault);

  const config: Record<string, Record<string, unknown>> = {};
  for (const [section, settings] of sections) {
    const written = (document[section] ?? {}) as Record<string, unknown>;
    config[section] = {};
    for (const [key, setting] of settings) {
      const value = readSetting(setting, section, key, written, environment);
      if (!value.ok) return err(badValueFault(value.error, text, file, section, key));
      config[section][key] = value.value;
    }
  }
  const incomplete = checkCompanions(config, file);
  return incomplete ? err(incomplete) : ok(config as unknown as Config);
}

/** Settings that need others of their section. Half of them would leave open a node that is thought protected. */
const COMPANIONS: readonly (readonly [section: string, key: string, needed: readonly string[]])[] = [
  ['auth', 'keys', ['issuer', 'audience']],
  ['auth', 'issuer', ['keys']],
  ['auth', 'audience', ['keys']],
  ['tls', 'certificate', ['key']],
  ['tls', 'key', ['certificate']],
  ['tls', 'clientAuthorities', ['certificate', 'key']],
];

function checkCompanions(config: Record<string, Record<string, unknown>>, file: string): Fault | null {
  for (const [section, key, needed] of COMPANIONS) {
    const missing = needed.find(other => config[section]![other] === null);
    if (config[section]![key] === null || missing === undefined) continue;
    return {
      code: 'CONFIG_INCOMPLETE',
      message: `${file}: ${section}.${key} is set, but ${section}.${missing} is not`,
      hint: 'set both, as docs/access.md shows, or neither',
      data: { file, key: `${section}.${missing}` },
    };
  }
  return null;
}

function syntaxFault(error: TomlError, file: string): Fault {
  return {
    code: 'CONFIG_SYNTAX',
    message: `${file}, line ${error.line}: ${error.message.split('\n')[0]}`,
    hint: 'write it as TOML: [section], then key = value',
    data: { file, line: error.line },
  };
}

/** Returns a fault for the first unknown section or key. */
function checkNames(document: Record<string, unknown>, text: string, file: string): Fault | null {
  for (const [section, table] of Object.entries(document)) {
    const settings = sections.get(section);
    if (!settings) return unknownKey(section, sections.keys(), 'section', lineOf(text, section, null), file);
    if (typeof table !== 'object' || table === null || Array.isArray(table))
      return {
        code: 'CONFIG_BAD_VALUE',
        message: `${file}: ${section} is a section`,
        hint: `write [${section}], and its keys below`,
        data: { file, key: section },
      };
    for (const key of Object.keys(table))
      if (!settings.has(key))
        return unknownKey(key, settings.keys(), `key of [${section}]`, lineOf(text, section, key), file);
  }
  return null;
}

function unknownKey(name: string, known: Iterable<string>, what: string, line: number | null, file: string): Fault {
  const names = [...known];
  return {
    code: 'CONFIG_UNKNOWN_KEY',
    message: `${fileAndLine(file, line)}: ${JSON.stringify(name)} is no ${what}`,
    hint: didYouMean(name, names, `known are: ${names.join(', ')}`),
    data: { file, key: name, ...(line === null ? {} : { line }) },
  };
}

/**
 * Whether Kubernetes has set a variable, as it does for each service. One that is named `quorate-rpc` looks like a
 * setting.
 */
const isOfService = (name: string, value = ''): boolean =>
  /_SERVICE_(HOST|PORT)(_|$)|_PORT_\d+_/.test(name) || (name.endsWith('_PORT') && value.includes('://'));

/** Returns a fault for a variable that starts like a setting and matches none: it is probably misspelt. */
function checkEnvironment(environment: Environment): Fault | null {
  const names = [...sections].flatMap(([section, settings]) =>
    [...settings.keys()].map(key => environmentName(section, key)),
  );
  // These belong to the command line, which may run in the same environment.
  names.push('QUORATE_AUTH_TOKEN', 'QUORATE_TLS_CA', 'QUORATE_TLS_CLIENT_CERT', 'QUORATE_TLS_CLIENT_KEY');
  const prefixes = [...sections.keys()].map(section => `${PREFIX}${section.toUpperCase()}_`);
  for (const [name, value] of Object.entries(environment)) {
    if (prefixes.some(prefix => name.startsWith(prefix)) && !names.includes(name) && !isOfService(name, value))
      return unknownKey(name, names, 'setting', null, 'environment');
  }
  return null;
}

interface BadValue {
  readonly shown: string;
  readonly accepts: string;
  /** The environment variable that set it; null if the file did. */
  readonly variable: string | null;
}

function readSetting(
  setting: Setting<unknown>,
  section: string,
  key: string,
  written: Record<string, unknown>,
  environment: Environment,
): Result<unknown, BadValue> {
  const variable = environmentName(section, key);
  const override = environment[variable];
  const { fromText = text => text } = setting;
  const raw = override === undefined ? (written[key] ?? setting.initial) : fromText(override);
  const read = setting.read(raw);
  if (read) return ok(read.value);
  const shown = override ?? JSON.stringify(written[key]) ?? '';
  return err({
    shown: shown.slice(0, 80),
    accepts: setting.accepts,
    variable: override === undefined ? null : variable,
  });
}

function badValueFault(
  { shown, accepts, variable }: BadValue,
  text: string,
  file: string,
  section: string,
  key: string,
): Fault {
  const line = variable === null ? lineOf(text, section, key) : null;
  const where = variable === null ? `${fileAndLine(file, line)}: ${section}.${key}` : `environment: ${variable}`;
  return {
    code: 'CONFIG_BAD_VALUE',
    message: `${where} is ${shown}`,
    hint: `it must be ${accepts}`,
    data: {
      file: variable === null ? file : 'environment',
      key: `${section}.${key}`,
      ...(line === null ? {} : { line }),
    },
  };
}

const fileAndLine = (file: string, line: number | null): string => (line === null ? file : `${file}, line ${line}`);

/**
 * Returns the line, counted from 1, on which a section or one of its keys is written. Returns null for notations that
 * this simple search does not recognise.
 */
function lineOf(text: string, section: string, key: string | null): number | null {
  let current = '';
  for (const [i, line] of text.split('\n').entries()) {
    const header = /^\s*\[\s*"?([^\]"]*?)"?\s*\]/.exec(line)?.[1];
    if (header !== undefined) current = header;
    if (key === null && header === section) return i + 1;
    const name = /^\s*"?([A-Za-z0-9_-]+)"?\s*[.=]/.exec(line)?.[1];
    if (key === null ? current === '' && name === section : current === section && name === key) return i + 1;
  }
  return null;
}

/**
 * Returns the number of verification threads for a machine with `cores` cores. One core is left to the event loop, one
 * to the database, file I/O and the garbage collector.
 */
export const verificationWorkers = (cores: number): number => Math.min(Math.max(cores - 2, 0), VERIFY_WORKERS_MAX);

/**
 * Returns the text of a `config.toml` with `values`; all other settings keep their defaults. Throws a
 * {@link FaultError} if a value is invalid.
 */
export function configText(values: ConfigValues): string {
  const text = `${stringify(values)}\n`;
  unwrap(parseConfig(text, {}));
  const comment = '# Settings of this node; docs/reference/settings.md has them all.';
  return `${comment} Each can be set as QUORATE_SECTION_KEY, too.\n\n${text}`;
}
