/** How large the answers of a node can be. Nodes and clients judge by the same rules. */

/** Without this bound, a single request could fill the node's memory. */
export const RESPONSE_BYTES_MAX = 16 * 1024 * 1024;

/**
 * For an answer that cannot be asked for in parts. It holds the largest receipt of any version of the rules, even if
 * JSON has to escape each of its characters.
 */
export const RECEIPT_RESPONSE_BYTES_MAX = 256 * 1024 * 1024;

/** A page of a history, and the results of a batch, end with the first receipt that is large. */
const WITH_RECEIPT = /^(tx_|account_getHistory$)/;

/** The limit for a call that is not in a batch. */
export const responseBytesMaxOf = (method: string): number =>
  WITH_RECEIPT.test(method) ? RECEIPT_RESPONSE_BYTES_MAX : RESPONSE_BYTES_MAX;
