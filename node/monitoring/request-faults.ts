/**
 * Faults of this node that have failed the request of a client or a peer. Nothing was promised, so the node goes on.
 */
import { FaultError } from '../../ledger/types/errors.ts';
import { isDamage } from '../home/disk-faults.ts';
import type { Log } from '../log/log.ts';
import { createLogThrottle } from '../log/log-throttle.ts';

export interface RequestFaults {
  /** `what` is the kind of request, such as a method of the API. It must not be text that the requester has chosen. */
  record(what: string, error: unknown): void;
  /** The number of requests that have found damage in the database. */
  damageFound(): number;
}

export function createRequestFaults(log: Log, onFault: (error: unknown) => void): RequestFaults {
  /** Anyone can repeat a failing request until the log has filled the disk. */
  const shouldLog = createLogThrottle();
  let damageFound = 0;
  return {
    record(what, error) {
      onFault(error);
      if (isDamage(error)) damageFound++;
      if (shouldLog(`${what} ${kindOf(error)}`))
        log.error({ what, error }, 'a request failed because of a fault in this node');
    },
    damageFound: () => damageFound,
  };
}

/** The code of a fault, or the place of a bug. Not the message, which can vary with the request. */
function kindOf(error: unknown): string | undefined {
  if (error instanceof FaultError) return error.code;
  // The first frame is the same for all assertions.
  return error instanceof Error ? error.stack?.match(/^ +at .*(\n +at .*)?/m)?.[0] : undefined;
}
