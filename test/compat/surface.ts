/**
 * What a package offers to programs, one line for each import path, command and RPC method, and one for the settings.
 * `node test/compat/surface.ts PACKAGE COMMIT` records that of a release, built in the folder PACKAGE.
 */
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { call, type Program, programOf, whileUp } from './program.ts';

/** A thing, and the names that it exports or accepts. */
type Entry = readonly [string, readonly string[]];

export const RELEASED_SURFACES: readonly string[] = globSync('surface-*.txt', { cwd: import.meta.dirname });

function importsOf(root: string, cwd: string): Entry[] {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const paths = Object.entries<string | { default: string }>(exports).flatMap(([key, target]) => {
    const name = `quorate${key.slice(1)}`;
    if (!key.includes('*')) return key.endsWith('.json') ? [] : name;
    const folder = (typeof target === 'string' ? target : target.default).split('*')[0]!;
    const files = globSync('**/*.js', { cwd: join(root, folder) }).sort();
    return files.map(file => name.replace('*', file.replace(/\.js$/, '')));
  });
  const code = `const names = path => import(path).then(found => [[path, Object.keys(found)]], () => []);
    process.stdout.write(JSON.stringify((await Promise.all(process.argv.slice(1).map(names))).flat()));`;
  return JSON.parse(String(execFileSync(process.execPath, ['--input-type=module', '--eval', code, ...paths], { cwd })));
}

async function commandsOf(quorate: Program, words: readonly string[] = []): Promise<Entry[]> {
  const help = await quorate(...words, '--help');
  const listed = (title: string): string[] =>
    new RegExp(`^${title}:\\n((?: .*\\n)+)`, 'm').exec(help)?.[1]?.match(/(?<=^ {2}(?:-\w, )?)[\w-]+(?![\w,-])/gm) ??
    [];
  const entries: Entry[] = [[['command', ...words].join(' '), listed('Options')]];
  for (const name of listed('Commands'))
    if (name !== 'help') entries.push(...(await commandsOf(quorate, [...words, name])));
  return entries;
}

interface Described {
  readonly methods: readonly { readonly name: string; readonly params: readonly { readonly name: string }[] }[];
}

async function methodsOf(quorate: Program): Promise<Entry[]> {
  await quorate('network', 'create', '--validators', '1', '--base-port', '0', '--out', 'net');
  const { methods } = await whileUp(quorate, url => call<Described>(url, 'rpc.discover'));
  return methods.map(({ name, params }) => [`method ${name}`, params.map(param => param.name)]);
}

/** The page is generated from the settings that a node reads. Release 0.1.0 has it under another name. */
function settingsOf(root: string): Entry {
  const page = ['docs/reference/settings.md', 'docs/config.md'].map(path => join(root, path)).find(existsSync)!;
  return ['settings', readFileSync(page, 'utf8').match(/(?<=^\| `)\w+\.\w+(?=`)/gm) ?? []];
}

async function surfaceOf(root: string, forHelp?: Program): Promise<Entry[]> {
  const cwd = mkdtempSync(join(tmpdir(), 'quorate-surface-'));
  try {
    mkdirSync(join(cwd, 'node_modules'));
    symlinkSync(root, join(cwd, 'node_modules', 'quorate'));
    const quorate = programOf(root, cwd);
    return [
      ...importsOf(root, cwd),
      ...(await commandsOf(forHelp ?? quorate)),
      ...(await methodsOf(quorate)),
      settingsOf(root),
    ];
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

/** Returns what the package in `root` lacks of one of the {@link RELEASED_SURFACES}. */
export async function lostFrom(root: string, file: string, forHelp?: Program): Promise<string[]> {
  const offered = new Map(await surfaceOf(root, forHelp));
  const lines = readFileSync(join(import.meta.dirname, file), 'utf8').trimEnd();
  return lines.split('\n').flatMap(line => {
    const [thing, names] = line.split(':') as [string, string];
    const found = offered.get(thing);
    if (found === undefined) return [thing];
    const lost = (names.match(/\S+/g) ?? []).filter(name => !found.includes(name));
    return lost.map(name => `${thing}: ${name}`);
  });
}

if (import.meta.main) {
  const [root, commit] = process.argv.slice(2);
  if (!root || !commit) throw new Error('usage: node test/compat/surface.ts PACKAGE COMMIT');
  const lines = (await surfaceOf(resolve(root))).map(([thing, names]) => `${[`${thing}:`, ...names].join(' ')}\n`);
  writeFileSync(join(import.meta.dirname, `surface-${commit}.txt`), lines.join(''));
}
