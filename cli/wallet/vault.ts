/** The vault of a command, which says on stderr what it waits for. */
import { Vault, type VaultOptions } from '../../client/vault/vault.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import { faultLine } from '../fault.ts';
import type { Output } from '../output/output.ts';

export const vaultOf = (output: Pick<Output, 'warn'>): Vault => new Vault(vaultReports(output));

export function vaultReports(output: Pick<Output, 'warn'>): VaultOptions {
  const report = (label: string) => (fault: Fault) => output.warn(faultLine(fault).replace(/^error/, label));
  return { onWait: report('waiting'), onWarning: report('warning') };
}
