/**
 * Checks whether the files of a home allow the node to start. Each file is checked, even if another one is at fault.
 */

import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { publicKeyOf } from '#crypto';
import { hasVaultAddress } from '../../client/vault/settings.ts';
import { VaultKey } from '../../client/vault/transit.ts';
import { Vault } from '../../client/vault/vault.ts';
import { signMessage } from '../../client/wallet/message.ts';
import { waitingAtMost } from '../../client/wallet/signing-key.ts';
import { type VaultKeyReference, vaultKeyText } from '../../client/wallet/vault-reference.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { genesisId } from '../../ledger/genesis/genesis.ts';
import type { StateReader } from '../../ledger/state/overlay.ts';
import { utf8 } from '../../ledger/types/bytes.ts';
import type { Hash, PublicKey } from '../../ledger/types/ids.ts';
import { dataGoneFault, foreignOwnedFiles, hasData, votesFault } from '../../node/composition/preflight.ts';
import { type Config, loadConfig } from '../../node/home/config.ts';
import { genesisTimeFault, type Home, lastFault, loadGenesis, loadHome, loadKeys } from '../../node/home/home.ts';
import { readStateFile, STATE_FILE } from '../../node/home/imported-state.ts';
import { validatorKeyPath } from '../../node/home/keys.ts';
import { loadKeyFile } from '../../server/key-file.ts';
import { faultOf } from '../fault.ts';
import type { Modules } from '../module-cli.ts';
import { runningPid } from '../network/process.ts';
import { COMMAND, quoted } from '../output/shell.ts';
import { atFault, type Finding, fine, runCheck, truncatedList, unknown, warning } from './finding.ts';

const WITHOUT_STAKING = warning('genesis', {
  code: 'GENESIS_WITHOUT_STAKING',
  message:
    'the engine is pos, but genesis.json has no staking section: nobody can stake, and votes change the validators',
  hint:
    'if the network has not begun, add the section on all nodes, as "Stake" in docs/operations.md says; ' +
    'later it is too late',
});

/** Returns `config`, `genesis` and `keys`, each null if it is at fault, and the findings. */
export async function examineFiles(home: string, modules: Modules, readState: (state: StateReader) => void) {
  const findings: Finding[] = [];
  function read<T>(check: string, load: () => T, describe?: (value: T) => string): T | null {
    try {
      const value = load();
      if (describe) findings.push(fine(check, describe(value)));
      return value;
    } catch (error) {
      findings.push(atFault(check, faultOf(error)));
      return null;
    }
  }
  const settings = join(home, 'config.toml');
  const keyFile = validatorKeyPath(home);
  const isSigner = existsSync(keyFile) && !existsSync(settings) && !existsSync(join(home, 'keys', 'node.key'));
  const config = isSigner
    ? null
    : read(
        'settings',
        () => loadConfig(settings, process.env),
        () => settings,
      );
  const genesis = read(
    'genesis',
    () => loadGenesis(join(home, 'genesis.json')),
    value => `${value.chainId}, ${genesisId(value)}`,
  );
  if (isSigner) {
    const key = read(
      'keys',
      () => loadKeyFile(keyFile),
      () => 'of a signer',
    );
    if (key && !('secret' in key)) findings.push(...(await examineVault(key, true)));
    return { config, genesis, keys: null, findings };
  }
  const future = genesis && genesisTimeFault(genesis, Date.now());
  if (future) findings.push(warning('genesis', future));
  if (genesis?.consensus.engine === 'pos' && genesis.staking === null) findings.push(WITHOUT_STAKING);
  const keys = read(
    'keys',
    () => loadKeys(home, config ?? { validator: { signer: null, standby: false } }),
    ({ validator }) => (validator === null ? 'of an observer, which does not vote' : 'of a validator'),
  );
  // Beside a signer, the file can only name a key in a vault.
  const named = keys && config?.validator.signer && existsSync(keyFile) ? loadKeyFile(keyFile) : null;
  if (named && !('secret' in named)) findings.push(...(await examineVault(named, false)));
  // Some faults only show when all parts are loaded together.
  const loaded = config && genesis && keys && read('settings', () => loadHome(home, process.env));
  if (loaded && genesis.evm?.state) findings.push(examineStateFile(loaded, genesis.evm.state.hash));
  if (loaded) findings.push(await runCheck('data', () => examineData(loaded, modules, readState)));
  return { config, genesis, keys, findings };
}

/** Repeats why the node has stopped, unless another finding has that code. */
export function examineLastRun(home: string, findings: readonly Finding[]): Finding[] {
  const last = lastFault(home);
  if (last === null || findings.some(finding => finding.code === last.code)) return [];
  const message = `the node stopped because of an error at ${last.time}: ${last.message}`;
  return [warning('last run', { ...last, message })];
}

/** A node that has a database starts without the file, but could not start again if it lost that. */
function examineStateFile({ path, dataDirectory }: Home, hash: Hash): Finding {
  const file = join(path, STATE_FILE);
  try {
    readStateFile(file, hash);
    return fine('import', file);
  } catch (error) {
    return (existsSync(join(dataDirectory, 'level')) ? warning : atFault)('import', faultOf(error));
  }
}

/** How many files of another owner are named. */
const FILES_NAMED_MAX = 3;
/** How long to try whether the data can be opened: reading a large state takes minutes. */
const DRY_RUN_MS = 10_000;

async function examineData(home: Home, modules: Modules, readState: (state: StateReader) => void): Promise<Finding> {
  const { path, dataDirectory, genesis, nodeKey, validator } = home;
  const { owner, paths } = foreignOwnedFiles(dataDirectory);
  if (paths.length > 0)
    return atFault('data', {
      code: 'DATA_OWNERS_MIXED',
      message:
        `${dataDirectory} belongs to ${owner}, ` +
        `but these files in it do not: ${truncatedList(paths, FILES_NAMED_MAX)}`,
      hint: `change their owner: chown --recursive ${owner}: ${quoted(dataDirectory)}`,
    });
  if (await hasData(dataDirectory, genesisId(genesis))) {
    const known = `of this network, in ${dataDirectory}`;
    if (runningPid(path) !== null) return fine('data', known);
    const { dryRunStart } = await import('../../node/audit/store-verification.ts');
    let hasRecord = true;
    const read = await dryRunStart(home, await modules.loadNode(), DRY_RUN_MS, (state, isRecorded) => {
      readState(state);
      hasRecord = isRecorded;
    });
    const lost = votesFault(home, hasRecord);
    if (lost !== null) return warning('data', lost);
    const unchecked = `it was not checked whether ${dataDirectory} can be opened`;
    if (read === 'no room')
      return warning('data', {
        code: 'DATA_NOT_TRIED',
        message: `${tmpdir()} is full or cannot be written, so ${unchecked}`,
        hint: 'set TMPDIR to another directory',
      });
    return fine(
      'data',
      `${known}: it can be opened${read === 'whole' ? '' : `, as far as was checked within ${DRY_RUN_MS / 1_000} s`}`,
    );
  }
  const gone = dataGoneFault(home);
  if (gone !== null) return atFault('data', gone);
  const key = publicKeyOf(nodeKey);
  const isNode = (of: PublicKey | undefined): boolean => genesis.nodes.some(node => node.key === of);
  const listed = genesis.validators.find(entry => entry.key === validator?.self);
  if (!isNode(key) && (isNode(validator?.self) || genesis.validators.some(entry => entry.key === key)))
    return atFault('data', {
      code: 'KEYS_SWAPPED',
      message: 'genesis.json lists the key of this node as a validator, or its validator key as a node',
      hint:
        'correct it before the network begins, and give the new file to all members: ' +
        `"nodes" needs ${publicKeyText(key)}` +
        (validator === null ? '' : `, "validators" needs ${publicKeyText(validator.self)}`),
    });
  if (!isNode(key))
    return warning('data', {
      code: 'NOT_IN_GENESIS',
      message: 'this node is new, and genesis.json does not contain its key: the others refuse it until it is admitted',
      hint:
        'if that has not happened yet, have a member admit it: ' +
        `${COMMAND} members add-node ${publicKeyText(key)} --name ${quoted(listed?.name ?? 'NAME')} ` +
        `--member ${listed?.member ?? 'MEMBER'} --role ${validator === null ? 'observer' : 'validator'} ` +
        '--wallet WALLET',
    });
  if (validator !== null && !listed)
    return warning('data', {
      code: 'NO_VALIDATOR_YET',
      message:
        `this node is new, and genesis.json does not contain its validator key ${publicKeyText(validator.self)}: ` +
        'it has no vote',
      hint:
        'correct genesis.json before the network begins; ' +
        'later the others vote the key in, with quorate validators propose add',
    });
  const lost = votesFault(home, false);
  return lost === null ? fine('data', 'none yet: the node will create it') : warning('data', lost);
}

/** Returns the data directory or, if it does not exist yet, the nearest directory above it that does. */
export function dataVolumePath(home: string, { storage }: Config): string {
  let path = resolve(home, storage.directory);
  while (!existsSync(path)) path = dirname(path);
  return path;
}

/**
 * Checks whether the vault signs with the validator key that a home names. The user of a node should have no token, so
 * only the home of a signer is at fault without a vault.
 */
async function examineVault(reference: VaultKeyReference, isSigner: boolean): Promise<Finding[]> {
  const name = vaultKeyText(reference);
  if (!isSigner && !hasVaultAddress(process.env))
    return [unknown('vault', `${name} was not tried, as VAULT_ADDR is not set: check the home of the signer`)];
  const warnings: Finding[] = [];
  const finding = await runCheck('vault', async () => {
    const vault = new Vault({ onWarning: fault => warnings.push(warning('vault', fault)) });
    const key = new VaultKey(vault, reference);
    try {
      await key.check({ timeoutMs: 0 });
      // A signed message is valid for nothing else.
      await signMessage(waitingAtMost(key, { timeoutMs: 0 }), utf8('quorate doctor'));
    } finally {
      vault.close();
    }
    return fine('vault', `${vault.address} signs with ${name}`);
  });
  return [finding, ...warnings];
}
