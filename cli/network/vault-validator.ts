/** Creates a validator whose key is in a vault. Only its signer, which has a home of its own, uses the vault. */
import { writeFileSync } from 'node:fs';
import { join, resolve, sep } from 'node:path';
import { createVaultKey, findVaultKey } from '../../client/vault/transit.ts';
import { type VaultKeyReference, vaultKeyText } from '../../client/wallet/vault-reference.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { saveVaultValidatorKey } from '../../node/home/keys.ts';
import type { Context } from '../context.ts';
import { usageError } from '../fault.ts';
import { COMMAND, quoted } from '../output/shell.ts';
import { vaultOf } from '../wallet/store.ts';
import { checkNewDirectory, createPrivateDirectory } from './new-directory.ts';

/** Systems allow 104 to 108 bytes. */
const SOCKET_PATH_BYTES_MAX = 100;

export interface VaultValidator {
  readonly reference: VaultKeyReference;
  /** Whether the vault has generated the key just now. Any other may have voted. */
  readonly isNew: boolean;
  readonly signerHome: string;
  /** The node's setting `validator.signer`. */
  readonly setting: string;
}

/** Returns the path of the socket at which the signer of a new home listens. Throws USAGE if it is too long. */
export function signerSocketIn(signerHome: string): string {
  const path = join(signerHome, 'signer.sock');
  if (Buffer.byteLength(path) <= SOCKET_PATH_BYTES_MAX) return path;
  throw usageError(`${path} is too long for a socket`, 'choose a shorter path with --signer-home');
}

/** Checks both directories, and only then finds the key in the vault, or has it generated. */
export async function prepareVaultValidator(
  { home, output }: Pick<Context, 'home' | 'output'>,
  name: string,
  directory: string = `${home}-signer`,
): Promise<VaultValidator> {
  const nodeHome = checkNewDirectory(home, 'HOME_EXISTS');
  const isWithin = (inner: string, outer: string): boolean => (inner + sep).startsWith(outer + sep);
  if (isWithin(resolve(directory), nodeHome) || isWithin(nodeHome, resolve(directory)))
    throw usageError('one of --home and --signer-home is within the other', 'give two separate directories');
  const signerHome = checkNewDirectory(directory, 'HOME_EXISTS');
  const socket = signerSocketIn(signerHome);
  const vault = vaultOf(output);
  const found = await findVaultKey(vault, name);
  const { reference } = found ?? (await createVaultKey(vault, name));
  return { reference, isNew: found === null, signerHome, setting: `${publicKeyText(reference.publicKey)}@${socket}` };
}

/** Names the key in the home of the node, and creates the home of the signer. */
export async function writeVaultValidator(
  nodeHome: string,
  { reference, isNew, signerHome }: VaultValidator,
  genesis: Uint8Array | null,
): Promise<void> {
  saveVaultValidatorKey(nodeHome, reference, isNew);
  await createPrivateDirectory(signerHome, 'HOME_EXISTS', draft => {
    saveVaultValidatorKey(draft, reference, isNew);
    if (genesis !== null) writeFileSync(join(draft, 'genesis.json'), genesis);
  });
}

export const signerFields = ({ reference, isNew, signerHome }: VaultValidator) => ({
  vaultKey: vaultKeyText(reference),
  isNewKey: isNew,
  signerHome,
});

/** Says how to start the signer. */
export function signerSteps({ signerHome, isNew }: VaultValidator, hasGenesis: boolean): string {
  const start = `  ${COMMAND} signer --home ${quoted(signerHome)}`;
  return [
    ...(hasGenesis ? [] : [`Once there is a genesis.json, copy it to ${signerHome} too.`]),
    'Start the signer before the node, with the address of the vault and a token in its environment:',
    start,
    ...(isNew
      ? []
      : [
          'The key was in the vault already, so it may have voted. Make sure that no other signer uses it, and add',
          '--votes-lost to the first start of the signer: see "A key that exists" in docs/vault.md.',
        ]),
  ].join('\n');
}
