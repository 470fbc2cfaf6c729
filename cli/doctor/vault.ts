/** Checks whether the vault signs with the validator key that a home names. */
import { hasVaultAddress } from '../../client/vault/settings.ts';
import { VaultKey } from '../../client/vault/transit.ts';
import { Vault } from '../../client/vault/vault.ts';
import { signMessage } from '../../client/wallet/message.ts';
import { waitingAtMost } from '../../client/wallet/signing-key.ts';
import { type VaultKeyReference, vaultKeyText } from '../../client/wallet/vault-reference.ts';
import { utf8 } from '../../ledger/types/bytes.ts';
import { type Finding, fine, runCheck, unknown, warning } from './finding.ts';

/** The user of a node should have no token. Only the home of a signer is at fault without a vault. */
export async function examineVault(reference: VaultKeyReference, isSigner: boolean): Promise<Finding[]> {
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
