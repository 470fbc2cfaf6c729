/** A call of a method, over gRPC or as JSON. */

export interface Call {
  /** Host and port, as the client has named them. */
  readonly authority: string;
  /** Aborted when the call has ended. */
  readonly signal: AbortSignal;
}

export interface Stream<Request> extends Call {
  readonly requests: AsyncIterable<Request>;
  /** Whether the client has asked to be told if there is no leader. */
  readonly needsLeader: boolean;
  send(response: object): void;
  /** Null if the client reads what is sent. Otherwise it resolves once that has caught up. */
  drained(): Promise<unknown> | null;
}

interface Names {
  /** Of gRPC. */
  readonly path: string;
  /** Of the JSON API, after its version. */
  readonly routes: readonly string[];
  /** Names in schema.ts. */
  readonly request: string;
  readonly response: string;
}

/** `never`, because each method has its own type of request. A stream ends when its handler returns. */
export type Method = Names &
  ({ unary(request: never, call: Call): Promise<object> } | { stream(stream: Stream<never>): Promise<void> });
