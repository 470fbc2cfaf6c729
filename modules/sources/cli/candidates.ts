/** Reads the compiled contracts in a source, in an artifact, or in a build-info of Hardhat or Foundry. */
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { artifactFault, artifactIn, readJson } from '../../evm/cli/artifact.ts';
import {
  type BytecodeHash,
  compileFile,
  loadSolc,
  runSolc,
  type SolcContract,
  type SolcInput,
  type SolcOutput,
} from '../../evm/cli/compile.ts';
import { foldersAbove } from '../../evm/cli/imports.ts';

export interface Candidate {
  readonly name: string;
  /** The path of its source, as the compiler knew it. */
  readonly main: string;
  readonly abi: readonly unknown[];
  /** The code that a deployment leaves, in hex without `0x`. Empty if the file does not have it. */
  readonly runtime: string;
  /** Null if the file does not have it. It may have to compile, and then throws SOLC_MISSING. */
  metadata(): string | null;
  /** The texts that the compiler got, as far as the file has them. */
  readonly sources: SolcInput['sources'];
  /** What a build-info tells of the compiler, and the paths of the sources that the contract needs. */
  readonly build?: {
    readonly version: string;
    readonly language: string;
    readonly settings: object;
    readonly paths: readonly string[];
  };
}

interface BuildInfo {
  readonly solcLongVersion?: string;
  readonly input?: SolcInput;
  readonly output?: SolcOutput & {
    readonly sources?: Record<string, { readonly ast?: { readonly nodes?: readonly { absolutePath?: string }[] } }>;
  };
}

interface Artifact extends Pick<SolcContract, 'evm'> {
  readonly contractName?: string;
  readonly sourceName?: string;
  /** Of Hardhat 3, as are the next. */
  readonly inputSourceName?: string;
  readonly buildInfoId?: string;
  readonly deployedBytecode?: string | { readonly object?: string };
  /** Foundry's `metadata` is an object that has lost parts of this. */
  readonly rawMetadata?: unknown;
  readonly metadata?: unknown;
}

function runtimeOf({ deployedBytecode, evm }: Artifact): string {
  const given = deployedBytecode ?? evm?.deployedBytecode;
  return String((typeof given === 'string' ? given : given?.object) ?? '').replace(/^0x/, '');
}

function fromSource(file: string, bytecodeHash: BytecodeHash): Candidate[] {
  const { main, contracts, sources } = compileFile(file, bytecodeHash);
  return Array.from(contracts, ([name, contract]) => ({
    name,
    main,
    abi: contract.abi,
    runtime: runtimeOf(contract),
    metadata: () => contract.metadata ?? null,
    sources,
  }));
}

function importedBy({ output }: BuildInfo, main: string): string[] {
  const paths = new Set([main]);
  for (const path of paths)
    for (const { absolutePath } of output?.sources?.[path]?.ast?.nodes ?? []) if (absolutePath) paths.add(absolutePath);
  return [...paths];
}

/** Hardhat 3 keeps input and output in two files. */
function readBuildInfo(file: string): BuildInfo {
  const stem = file.replace(/(\.output)?\.json$/i, '');
  const halves = new Set([file, ...[`${stem}.json`, `${stem}.output.json`].filter(existsSync)]);
  return Object.assign({}, ...Array.from(halves, readJson));
}

/** All files of that run of the compiler. */
export function readBuildSources(file: string): SolcInput['sources'] {
  const { input } = readBuildInfo(file);
  if (!input?.sources) throw artifactFault(file, 'is no build-info: it lacks the input of the compiler');
  return input.sources;
}

/** Hardhat 3 does not ask the compiler for metadata. */
function fromBuildInfo(file: string): Candidate[] {
  const info = readBuildInfo(file);
  const { input, output, solcLongVersion: version = '' } = info;
  if (!input?.sources || !output?.contracts) throw artifactFault(file, 'lacks the input or the output of the compiler');
  return Object.entries(output.contracts).flatMap(([main, contracts]) =>
    Object.entries(contracts ?? {}).map(([name, contract]) => ({
      name,
      main,
      abi: contract?.abi ?? [],
      runtime: runtimeOf(contract ?? {}),
      metadata: () => contract.metadata ?? runSolc(loadSolc(file, version), input, main).get(name)?.metadata ?? null,
      sources: input.sources,
      build: { version, language: input.language, settings: input.settings, paths: importedBy(info, main) },
    })),
  );
}

function buildInfoOf(file: string, { buildInfoId }: Artifact): string | undefined {
  if (buildInfoId !== undefined)
    return foldersAbove(resolve(file))
      .map(folder => join(folder, 'build-info', `${buildInfoId}.json`))
      .find(existsSync);
  const debugFile = file.replace(/(\.json)?$/i, '.dbg.json');
  if (!existsSync(debugFile)) return undefined;
  const { buildInfo } = Object(readJson(debugFile));
  return [resolve(dirname(file), String(buildInfo).replaceAll('\\', '/'))].find(existsSync);
}

/** `bytecodeHash` is for compiling a source. */
export function readCandidates(file: string, bytecodeHash: BytecodeHash): Candidate[] {
  if (/\.sol$/i.test(file)) return fromSource(file, bytecodeHash);
  const json = readJson(file);
  const artifact: Artifact & BuildInfo = Object(json);
  if (artifact.input !== undefined || artifact.output?.contracts !== undefined) return fromBuildInfo(file);
  const { abi } = artifactIn(file, json);
  const name = artifact.contractName ?? '';
  const main = artifact.inputSourceName ?? artifact.sourceName ?? '';
  const buildInfo = buildInfoOf(file, artifact);
  const built = buildInfo ? fromBuildInfo(buildInfo).filter(each => each.name === name && each.main === main) : [];
  if (built.length > 0) return built;
  const metadata = [artifact.rawMetadata, artifact.metadata].find(each => typeof each === 'string') ?? null;
  return [{ name, main, abi, runtime: runtimeOf(artifact), metadata: () => metadata, sources: {} }];
}
