/** Totals of the network since the start. Bytes are counted before encryption and multiplexing. */
export class NetworkCounters {
  bytesSent = 0;
  bytesReceived = 0;
  /** Direct messages that were dropped because the peer reads too slowly. */
  directDropped = 0;
  /** Messages that this node has published by gossip. */
  gossipPublished = 0;
  /** Messages that have come by gossip, copies included. */
  gossipReceived = 0;
  requestsServed = 0;
  /** Times that the input of peers has waited five seconds for its budget. */
  floods = 0;

  sent(bytes: number): void {
    this.bytesSent += bytes;
  }

  dropped(): void {
    this.directDropped++;
  }
}
