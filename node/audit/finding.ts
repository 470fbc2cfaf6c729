import type { Height } from '../../ledger/types/ids.ts';

/** A difference between what is on disk and what should be. */
export interface Finding {
  readonly code:
    | 'UNREADABLE'
    | 'BLOCK_MISSING'
    | 'BLOCK_INVALID'
    | 'SIGNATURE_INVALID'
    | 'CERTIFICATE_INVALID'
    | 'WORK_INVALID'
    | 'RECEIPTS_DIFFER'
    | 'INDEX_DIFFERS'
    | 'HISTORY_DIFFERS'
    | 'STATE_DIFFERS';
  readonly height: Height;
  readonly message: string;
}

/** Records a finding at the height that is being verified. */
export type Report = (code: Finding['code'], message: string) => void;
