/** The result of one check of `quorate doctor`, and how modules add checks. */

import type { Rpc } from '../../client/rpc/rpc.ts';
import type { StateReader } from '../../ledger/state/overlay.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import { faultOf } from '../fault.ts';

export interface Finding {
  readonly check: string;
  /**
   * `fault`: the node does not start, or does not do its work. `warning`: it does, but something is likely to cause
   * trouble. `unknown`: this was not checked.
   */
  readonly state: 'ok' | 'warning' | 'fault' | 'unknown';
  /** null if nothing is wrong. */
  readonly code: string | null;
  readonly message: string;
  /** What to do; empty if nothing is wrong. */
  readonly hint: string;
}

export const fine = (check: string, message: string): Finding => ({
  check,
  state: 'ok',
  code: null,
  message,
  hint: '',
});

export const unknown = (check: string, message: string): Finding => ({ ...fine(check, message), state: 'unknown' });

const findingWith =
  (state: Finding['state']) =>
  (check: string, { code, message, hint }: Fault): Finding => ({ check, state, code, message, hint });

export const warning = findingWith('warning');
export const atFault = findingWith('fault');

/** Lists the first `max` names, and says how many more there are. */
export const truncatedList = (names: readonly string[], max = 5): string =>
  names.slice(0, max).join(', ') + (names.length > max ? ` and ${names.length - max} more` : '');

/** Runs a check. An error that it throws becomes a fault. */
export async function runCheck(check: string, look: () => Promise<Finding>): Promise<Finding> {
  try {
    return await look();
  } catch (error) {
    return atFault(check, faultOf(error));
  }
}

export interface ExaminedHome {
  readonly home: string;
  /** Why the node last stopped by itself, unless it has started since. */
  readonly lastFault: Fault | null;
}

/** How a module checks what it needs of a home, by what its ledger and other nodes say. */
export interface Examination {
  /** Gets the state of a stopped node, if that was loaded in time. It can be read only during the call. */
  readState(state: StateReader): void;
  /** `own` is the node of the home if that answers. `others` belong to its network. */
  finish(own: Rpc | null, others: readonly Rpc[]): Promise<readonly Finding[]>;
}
