/** Logs the exceptions that became the refusal MODULE_FAILED. */
import type { FinalBlock } from '../../ledger/chain.ts';
import { isOfInstalledModule } from '../../ledger/module/installed.ts';
import type { Log } from './log.ts';
import { createLogThrottle } from './log-throttle.ts';

/** For each operation and place. Without it, a client that has found a bug could fill the disk of every node. */
export const FAILURE_LINES_MAX = 5;
/** A module can put its whole payload into a message. */
const MESSAGE_LENGTH_MAX = 500;
/** The file and line with which the message of an installed module begins. */
const PLACE = /^[\w./-]+:\d+(?=: )/;

export function createFailureLog(log: Pick<Log, 'error'>): (block: FinalBlock) => void {
  const shouldLog = createLogThrottle(FAILURE_LINES_MAX);
  return ({ block, failures }) => {
    for (const { transaction, kind, error } of failures) {
      const fields = { code: 'MODULE_FAILED', kind, transaction, height: block.header.height };
      if (!isOfInstalledModule(kind)) {
        if (shouldLog(kind))
          log.error(
            { ...fields, error },
            'an operation was refused and undone because of a defect in this program: please report it',
          );
        continue;
      }
      // The stack would show mostly this program, and not the module.
      const reason = (error as Error).message.slice(0, MESSAGE_LENGTH_MAX);
      if (shouldLog(`${kind} ${PLACE.exec(reason)?.[0]}`))
        log.error(
          { ...fields, reason },
          'an operation was refused and undone because of a defect in an installed module: tell its authors',
        );
    }
  };
}
