/** Finds imported files as solc does with the project's root as its base path, and `node_modules` as an include path. */
import { existsSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { moduleFolder } from '../../../cli/module.ts';

export const SOLIDITY = moduleFolder('evm/solidity');
const OWN_PREFIX = 'quorate/solidity/';
const CONFIGS = ['foundry.toml', ...['ts', 'js', 'cjs', 'mjs', 'cts', 'mts'].map(type => `hardhat.config.${type}`)];

/** The compiler takes files with different names for different files, so it gets only absolute ones. */
export const sourceName = (path: string): string => resolve(path).replaceAll('\\', '/');

const foldersAbove = (path: string): string[] =>
  dirname(path) === path ? [] : [dirname(path), ...foldersAbove(dirname(path))];

function rootOf(file: string): string {
  const folders = foldersAbove(resolve(file));
  return (
    folders.find(folder => CONFIGS.some(name => existsSync(join(folder, name)))) ??
    folders.find(folder => folder === process.cwd() || existsSync(join(folder, 'package.json'))) ??
    folders[0]!
  );
}

export interface Imports {
  /** They give a file of the project one name, whether it is imported as `./Token.sol` or as `src/Token.sol`. */
  readonly remappings: readonly string[];
  /** The path of the file that the compiler asks for, or why there is none. */
  locate(name: string): { readonly path: string } | { readonly error: string };
}

export function importsOf(file: string): Imports {
  const folder = rootOf(file);
  const root = sourceName(folder).replace(/\/?$/, '/');
  const packages = createRequire(resolve(file)).resolve.paths('any') ?? [];
  // A remapping cannot have these characters in its prefix.
  const entries = readdirSync(folder).filter(name => !/[:=]/.test(name));
  const prefixes = entries.map(name => (name.endsWith('.sol') ? name : `${name}/`));
  return {
    remappings: [...prefixes.map(prefix => `${prefix}=${root}${prefix}`), `${OWN_PREFIX}=${sourceName(SOLIDITY)}/`],
    locate(name) {
      const below = name.startsWith(root) ? name.slice(root.length) : name;
      const own = resolve(folder, below);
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
