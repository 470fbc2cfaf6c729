/** Why a request has no outcome. Each gateway has its protocol's error for these codes. */
import { FaultError } from '../../../../ledger/types/errors.ts';

/** As etcd's, after which clients try another endpoint. */
export const REQUEST_TIMEOUT_MS = 7_000;

export const timedOut = (): FaultError =>
  new FaultError({
    code: 'OUTCOME_UNKNOWN',
    message: 'the ledger has not answered in time; a write may still take effect',
    hint: 'see quorate node status',
  });

export const tooLarge = (): FaultError =>
  new FaultError({ code: 'TOO_LARGE', message: 'the request is too much for one transaction', hint: 'divide it' });

export const tooMany = (): FaultError =>
  new FaultError({ code: 'BUSY', message: 'too many requests wait', hint: 'send them again later' });

export const notAWriter = (namespace: string): FaultError =>
  new FaultError({
    code: 'NOT_A_WRITER',
    message: `the member of the wallet may not write to ${namespace}`,
    hint: 'its owner can allow that: quorate coordination set-access',
  });
