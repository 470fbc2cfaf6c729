/** gRPC and JSON on one port. */
import { GREETING_MS, type Serve } from '../namespace/gateway.ts';
import { toEtcdError } from './errors.ts';
import { grpcServer } from './grpc.ts';
import { jsonServer } from './json.ts';
import { joinCluster } from './members.ts';
import { methodsOf } from './methods.ts';

/** How the preface of HTTP/2 begins, and no method of HTTP/1.1 that is served. */
const PREFACE = 'PR';

export const serveEtcd: Serve = async backend => {
  const methods = methodsOf(backend, await joinCluster(backend));
  const explain = (error: unknown) => toEtcdError(error, backend.onError);
  const toGrpc = grpcServer(methods, explain);
  const toJson = jsonServer(backend, methods, explain);
  return socket => {
    const timer = setTimeout(() => socket.destroy(), GREETING_MS).unref();
    socket.on('readable', function choose() {
      const first: Buffer | null = socket.read(PREFACE.length);
      if (first === null) return;
      clearTimeout(timer);
      socket.off('readable', choose).unshift(first);
      (first.toString('latin1') === PREFACE ? toGrpc : toJson)(socket);
    });
  };
};
