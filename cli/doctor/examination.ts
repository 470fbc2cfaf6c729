/** How a module checks what it needs of a home, by what its ledger and other nodes say. */
import type { Rpc } from '../../client/rpc/rpc.ts';
import type { StateReader } from '../../ledger/state/overlay.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import type { Finding } from './finding.ts';

export interface ExaminedHome {
  readonly home: string;
  /** Why the node last stopped by itself, unless it has started since. */
  readonly lastFault: Fault | null;
}

export interface Examination {
  /** Gets the state of a stopped node, if that was loaded in time. It can be read only during the call. */
  readState(state: StateReader): void;
  /** `own` is the node of the home if that answers. `others` belong to its network. */
  finish(own: Rpc | null, others: readonly Rpc[]): Promise<readonly Finding[]>;
}
