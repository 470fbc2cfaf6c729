/** How large the answers of a node can be. Nodes and clients judge by the same rules. */

/** Without this bound, a single request could fill the memory of a node, and a faulty node that of a client. */
export const RESPONSE_BYTES_MAX = 16 * 1024 * 1024;

/** It holds the largest receipt of any version of the rules, even if JSON has to escape each of its characters. */
const RECEIPT_BYTES_MAX = 240 * 1024 * 1024;

/**
 * Whether the result of a call has a receipt, which cannot be asked for in parts. A page of a history ends with the
 * first one that is large.
 */
export const holdsReceipt = (method: string): boolean => method.startsWith('tx_') || method === 'account_getHistory';

/** The limit on the result of a call that is not in a batch. */
export const resultBytesMax = (withReceipt: boolean): number => (withReceipt ? RECEIPT_BYTES_MAX : RESPONSE_BYTES_MAX);

/** What a client reads. It leaves room for what surrounds the results. */
export const readBytesMax = (withReceipt: boolean): number => resultBytesMax(withReceipt) + RESPONSE_BYTES_MAX;
