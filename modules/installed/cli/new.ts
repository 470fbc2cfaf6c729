/** `quorate module new`: a project that needs no registry, because it links to the package that has created it. */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Command } from 'commander';
import { contextOf, listDirectory, moduleFolder, usageError } from '../../../cli/module.ts';
import { isModuleName, MODULE_NAME_FORM } from '../../../ledger/module/installed.ts';
import { FaultError } from '../../../ledger/types/errors.ts';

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

function create(name: string, out: string): void {
  if (!isModuleName(name))
    throw usageError(`a module cannot be named ${JSON.stringify(name)}`, `its name has ${MODULE_NAME_FORM}`);
  const folder = resolve(out);
  if (listDirectory(folder).length > 0)
    throw new FaultError({
      code: 'FOLDER_EXISTS',
      message: `${out} exists, and is not empty`,
      hint: 'choose another name, or another folder with --out',
    });
  // A project that is only half written would block the next attempt.
  const draft = `${folder}.${process.pid}.draft`;
  try {
    mkdirSync(dirname(folder), { recursive: true });
    writeProject(draft, name);
    if (existsSync(folder)) for (const file of listDirectory(draft)) renameSync(join(draft, file), join(folder, file));
    else renameSync(draft, folder);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

export function registerNew(group: Command): void {
  group
    .command('new <name>')
    .description('create the project of a module, with an operation, a query and their tests')
    .option('--out <dir>', 'its folder (default: its name)')
    .addHelpText('after', '\nExample:\n  quorate module new counter')
    .action((name: string, { out = name }: { readonly out?: string }, command: Command) => {
      const { output } = contextOf(command);
      create(name, out);
      if (!existsSync(join(PACKAGE, 'lib')))
        output.warn(`its tests need the client library, which this checkout lacks: run npm run prepare in ${PACKAGE}`);
      output.answer(
        { name, folder: resolve(out) },
        () => `created ${out}; its rules are in module.ts, and npm test runs its tests`,
      );
    });
}
