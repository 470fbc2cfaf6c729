/** Totals of the network since the start. Bytes are counted before encryption and multiplexing. */
export interface NetworkCounters {
  bytesSent: number;
  bytesReceived: number;
  /** Direct messages that were dropped because the peer reads too slowly. */
  directDropped: number;
  /** Messages that this node has published by gossip. */
  gossipPublished: number;
  requestsServed: number;
  /** Times that the input of peers has waited five seconds for its budget. */
  floods: number;
}

export const createCounters = (): NetworkCounters => ({
  bytesSent: 0,
  bytesReceived: 0,
  directDropped: 0,
  gossipPublished: 0,
  requestsServed: 0,
  floods: 0,
});
