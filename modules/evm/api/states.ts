/** The state after a block that a client names. */
import { Overlay } from '../../../ledger/state/overlay.ts';
import { genesisRules } from '../../../ledger/system/validators/rules.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { ModulePorts, StateVersion } from '../../../node/module.ts';
import { installPredeploys } from '../rules/predeploys.ts';
import { type BlockReference, finalHeightOf, prunedHistory } from './block-names.ts';

export const STATE_ERRORS = ['EVM_REFUSED', 'PRUNED'] as const;

export interface StateAt {
  readonly height: Height;
  readonly version: StateVersion;
}

export function stateAt(ports: ModulePorts, block?: BlockReference | null): Result<StateAt, Fault> {
  const { past } = ports.state;
  const found = finalHeightOf(ports, block);
  if (!found.ok) return found;
  const height = found.value;
  if (height < past.oldest) return err(prunedHistory(ports, past.oldest));
  const version = past.at(height);
  if (height > 0 || genesisRules.get(version) === null) return ok({ height, version });
  // The first block installs them, and tools must not depend on when that comes.
  const installed = new Overlay(version);
  installPredeploys(installed);
  return ok({ height, version: { get: key => installed.get(key) } });
}
