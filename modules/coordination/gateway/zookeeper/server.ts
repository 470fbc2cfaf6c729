/** Takes connections of ZooKeeper's clients. */
import type { Socket } from 'node:net';
import { FaultError } from '../../../../ledger/types/errors.ts';
import type { LeaseId } from '../../rules/records.ts';
import { GREETING_MS, type Serve } from '../namespace/gateway.ts';
import { Connection } from './connection.ts';
import { framesOf, juteFrame, juteId, MalformedError } from './jute.ts';
import { reapRegularly } from './reaper.ts';
import { decodeConnect } from './requests.ts';
import { openSession, PASSWORD_BYTES } from './session.ts';
import { Watches } from './watches.ts';
import { answerWord, Statistics } from './words.ts';

/** Not the client's doing, nor that of its socket or of the ledger. */
const isUnexpected = (error: unknown): boolean =>
  !(
    error instanceof MalformedError ||
    error instanceof FaultError ||
    /^E[A-Z]+$|^ERR_(STREAM|SSL)/.test((error as { code?: string }).code ?? '')
  );

export const serveZooKeeper: Serve = async backend => {
  const { namespace, keeper, onError } = backend;
  const watches = new Watches(namespace);
  const connections = new Map<LeaseId, Connection>();
  const statistics = new Statistics();
  reapRegularly(backend);
  function closeAll(): void {
    for (const connection of connections.values()) connection.close();
  }
  // Closing makes a client connect again. It then learns whether its session has ended or moved, and what it has missed.
  namespace.follower
    .on('load', closeAll)
    // As a server that has lost its quorum: clients must not take the silence of their watches for no change.
    .on('trouble', fault => fault && closeAll())
    .on('changes', entries => {
      for (const { change } of entries) {
        if (change.type !== 'lease' || keeper.keeps(keeper.lease(change.id))) continue;
        const connection = connections.get(change.id);
        if (connection && !connection.isLeaving) connection.close();
      }
    });

  async function converse(socket: Socket): Promise<void> {
    const frames = framesOf(socket.setTimeout(GREETING_MS, () => socket.destroy()));
    const { value: first } = await frames.next();
    if (first === undefined) return;
    if (typeof first === 'string') return void socket.write(answerWord(first, namespace, statistics, connections.size));
    if (namespace.follower.trouble) return;
    const session = await openSession(backend, decodeConnect(first)).finally(statistics.begin());
    if (session === 'expired') return void socket.write(juteFrame([0, 0, 0n, Buffer.alloc(PASSWORD_BYTES), false]));
    if (session === 'elsewhere' || socket.destroyed) return;
    const { id, timeoutMs, password } = session;
    const connection = new Connection(backend, watches, statistics, socket.setTimeout(timeoutMs), session);
    connections.get(id)?.close();
    connections.set(id, connection);
    socket.write(juteFrame([0, timeoutMs, juteId(id), password, false]));
    statistics.sent++;
    try {
      for await (const frame of frames) await connection.handle(frame as Buffer);
    } finally {
      watches.removeAll(connection);
      if (connections.get(id) === connection) connections.delete(id);
    }
  }

  return socket =>
    void converse(socket).then(
      () => socket.destroySoon(),
      error => {
        socket.destroy();
        if (isUnexpected(error)) onError(error);
      },
    );
};
