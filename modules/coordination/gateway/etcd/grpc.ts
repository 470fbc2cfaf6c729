/** Serves the methods over gRPC. */

import type { EventEmitter } from 'node:events';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import grpc from '@grpc/grpc-js';
import type { Call, Method } from './call.ts';
import type { EtcdError } from './errors.ts';
import { decodeRequest, messageType } from './schema.ts';

/** As etcd's default. The ledger takes less. */
export const REQUEST_BYTES_MAX = 2 * 1024 * 1024;
/** Calls of a connection at a time. */
const STREAMS_MAX = 4_096;

type GrpcCall = grpc.ServerUnaryCall<never, object> | grpc.ServerDuplexStream<never, object>;

/** Most calls need neither field, so they are made on demand. */
class CallOfGrpc implements Call {
  readonly #call: GrpcCall;

  constructor(call: GrpcCall) {
    this.#call = call;
  }

  get authority(): string {
    return this.#call.getHost();
  }

  get signal(): AbortSignal {
    const ended = new AbortController();
    (this.#call as EventEmitter).once('cancelled', () => ended.abort());
    return this.#call.cancelled ? AbortSignal.abort() : ended.signal;
  }
}

export function grpcServer(
  methods: readonly Method[],
  explain: (error: unknown) => EtcdError,
): (socket: Socket) => void {
  const server = new grpc.Server({
    'grpc.enable_channelz': 0,
    'grpc.max_receive_message_length': REQUEST_BYTES_MAX,
    'grpc.max_concurrent_streams': STREAMS_MAX,
  });
  const statusOf = (error: unknown): Partial<grpc.StatusObject> => {
    const { code, message: details } = explain(error);
    return { code, details };
  };
  for (const method of methods) {
    const request = messageType(method.request);
    const response = messageType(method.response);
    const encode = (message: object): Buffer => response.encode(response.fromObject(message)).finish() as Buffer;
    const decode = (bytes: Buffer): never => decodeRequest(request, bytes) as never;
    if ('unary' in method) {
      const handle: grpc.handleUnaryCall<never, object> = (call, answer) =>
        void method.unary(call.request, new CallOfGrpc(call)).then(
          message => answer(null, message),
          error => answer(statusOf(error)),
        );
      server.register(method.path, handle, encode, decode, 'unary');
      continue;
    }
    const handle: grpc.handleBidiStreamingCall<never, object> = call => {
      const { authority, signal } = new CallOfGrpc(call);
      let draining: Promise<unknown> | null = null;
      function drained(): Promise<unknown> | null {
        if (!call.writableNeedDrain) return null;
        draining ??= once(call, 'drain', { signal })
          .catch(() => {})
          .finally(() => {
            draining = null;
          });
        return draining;
      }
      const send = (message: object): void => void (call.writable && call.write(message));
      method
        .stream({
          authority,
          signal,
          requests: call.iterator({ destroyOnReturn: false }) as AsyncIterable<never>,
          needsLeader: call.metadata.get('hasleader')[0] === 'true',
          send,
          drained,
        })
        .then(
          () => call.end(),
          error => signal.aborted || call.emit('error', statusOf(error)),
        );
    };
    server.register(method.path, handle, encode, decode, 'bidi');
  }
  const injector = server.createConnectionInjector(grpc.ServerCredentials.createInsecure());
  return socket => injector.injectConnection(socket);
}
