/** `quorate module new`: a project that needs no registry, because it links to the package that has created it. */
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import { contextOf, createDirectory, moduleFolder, usageError } from '../../../cli/module.ts';
import { isModuleName, MODULE_NAME_FORM } from '../../../ledger/module/installed.ts';

const PACKAGE = resolve(moduleFolder('..'));
const TEMPLATES = ['module.ts', 'module.test.ts', 'README.md'];

const TSCONFIG = {
  compilerOptions: {
    target: 'esnext',
    module: 'nodenext',
    types: ['node'],
    strict: true,
    noUncheckedIndexedAccess: true,
    erasableSyntaxOnly: true,
    verbatimModuleSyntax: true,
    allowImportingTsExtensions: true,
    skipLibCheck: true,
    noEmit: true,
  },
};

function packageOf(name: string): object {
  const { engines, devDependencies } = JSON.parse(readFileSync(join(PACKAGE, 'package.json'), 'utf8'));
  return {
    name,
    private: true,
    type: 'module',
    engines,
    scripts: {
      build: `node node_modules/quorate/cli/quorate.js module pack . --out ${name}.js`,
      test: 'node --test',
      types: 'tsc',
    },
    dependencies: { quorate: `file:${PACKAGE}` },
    devDependencies: { '@types/node': devDependencies['@types/node'], typescript: devDependencies.typescript },
  };
}

function writeProject(folder: string, name: string): void {
  const write = (file: string, text: string): void => writeFileSync(join(folder, file), text);
  mkdirSync(join(folder, 'node_modules'), { recursive: true });
  symlinkSync(PACKAGE, join(folder, 'node_modules', 'quorate'), 'junction');
  for (const file of TEMPLATES)
    write(file, readFileSync(moduleFolder(`installed/template/${file}.txt`), 'utf8').replaceAll('NAME', name));
  write('package.json', `${JSON.stringify(packageOf(name), null, 2)}\n`);
  write('tsconfig.json', `${JSON.stringify(TSCONFIG, null, 2)}\n`);
  write('.gitignore', 'node_modules\n');
}

export function registerNew(group: Command): void {
  group
    .command('new <name>')
    .description('create the project of a module, with an operation, a query and their tests')
    .option('--out <dir>', 'its folder (default: its name)')
    .addHelpText('after', '\nExample:\n  quorate module new counter')
    .action(async (name: string, { out = name }: { readonly out?: string }, command: Command) => {
      const { output } = contextOf(command);
      if (!isModuleName(name))
        throw usageError(`a module cannot be named ${JSON.stringify(name)}`, `its name has ${MODULE_NAME_FORM}`);
      await createDirectory(out, 'FOLDER_EXISTS', draft => writeProject(draft, name));
      if (!existsSync(join(PACKAGE, 'lib')))
        output.warn(`its tests need the client library, which this checkout lacks: run npm run prepare in ${PACKAGE}`);
      output.answer(
        { name, folder: resolve(out) },
        () => `created ${out}; its rules are in module.ts, and npm test runs its tests`,
      );
    });
}
