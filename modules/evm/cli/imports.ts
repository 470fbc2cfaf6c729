/** Finds imported files as solc does with the project's root as its base path, and `node_modules` as an include path. */
import { existsSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join, posix, relative, resolve } from 'node:path';
import { moduleFolder } from '../../../cli/module.ts';

export const SOLIDITY = moduleFolder('evm/solidity');
const OWN_PREFIX = 'quorate/solidity/';
const CONFIGS = ['foundry.toml', ...['ts', 'js', 'cjs', 'mjs', 'cts', 'mts'].map(type => `hardhat.config.${type}`)];

/** The nearest comes first. */
export const foldersAbove = (path: string): string[] =>
  dirname(path) === path ? [] : [dirname(path), ...foldersAbove(dirname(path))];

export function rootOf(file: string): string {
  const folders = foldersAbove(resolve(file));
  return (
    folders.find(folder => CONFIGS.some(name => existsSync(join(folder, name)))) ??
    folders.find(folder => folder === process.cwd() || existsSync(join(folder, 'package.json'))) ??
    folders[0]!
  );
}

/** The path of a source that comes with Quorate; null for any other name. */
export const ownSourceAt = (name: string): string | null =>
  name.startsWith(OWN_PREFIX) ? join(SOLIDITY, name.slice(OWN_PREFIX.length)) : null;

/** Whether a source imports a file above the folder at which names begin. The compiler would drop the `..`. */
export const leavesBase = (name: string, content: string): boolean =>
  content
    .matchAll(/\b(?:import|from)\s*["'](\.[^"'\n]*)["']/g)
    .some(([, path]) => posix.join('.', posix.dirname(name), path!).startsWith('../'));

export interface Imports {
  /** The name of the file itself. */
  readonly main: string;
  /** They give a file of the project one name, whether it is imported as `./Token.sol` or as `src/Token.sol`. */
  readonly remappings: readonly string[];
  /** The path of the file that the compiler asks for, or why there is none. */
  locate(name: string): { readonly path: string } | { readonly error: string };
}

/** `base` is the project's root, or a folder above it. */
export function importsOf(file: string, base: string): Imports {
  const folder = rootOf(file);
  // Above the root, a slash keeps the names of files apart from what the remappings replace.
  const nameOf = (path: string): string => (base === folder ? '' : '/') + relative(base, path).replaceAll('\\', '/');
  const root = base === folder ? '' : `${nameOf(folder)}/`;
  const packages = createRequire(resolve(file)).resolve.paths('any') ?? [];
  // A remapping cannot have these characters in its prefix.
  const entries = root === '' ? [] : readdirSync(folder).filter(name => !/[:=]/.test(name));
  const prefixes = entries.map(name => (name.endsWith('.sol') ? name : `${name}/`));
  return {
    main: dirname(resolve(file)) === SOLIDITY ? OWN_PREFIX + basename(file) : nameOf(file),
    remappings: prefixes.map(prefix => `${prefix}=${root}${prefix}`),
    locate(name) {
      const below = name.startsWith(root) ? name.slice(root.length) : name;
      const own = ownSourceAt(name) ?? (root === '' ? resolve(base, name) : join(base, name));
      if (ownSourceAt(name) !== null && existsSync(own)) return { path: own };
      const installed = packages.map(each => resolve(each, below)).find(path => path !== own && existsSync(path));
      if (installed !== undefined && existsSync(own)) return { error: `it is ambiguous: ${own} or ${installed}` };
      const path = installed ?? own;
      return existsSync(path)
        ? { path }
        : {
            error: `it is neither in ${folder} nor in an installed package; write ./ for a file beside the importing one`,
          };
    },
  };
}
