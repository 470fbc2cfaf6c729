import type { IncomingMessage } from 'node:http';
import { finished } from 'node:stream';
import { errorCodes } from 'fastify';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { readBody } from '../../server/http/request-body.ts';

/**
 * Receives a body, or returns null if it is too long. Rejects if the connection closes first. Calls `reserve`, which
 * may throw, for more space as it arrives, so that bodies which are being received fit into memory.
 */
export const receiveBody = (
  request: IncomingMessage,
  bytesMax: number,
  reserve?: (bytes: number) => void,
): Promise<Bytes | null> =>
  new Promise((resolve, reject) => {
    finished(request, error => error && reject(error));
    function done(error: Error | null, body?: Bytes): void {
      if (error === null || error instanceof errorCodes.FST_ERR_CTP_BODY_TOO_LARGE) resolve(body ?? null);
      else reject(error);
    }
    readBody(request, bytesMax, done, reserve);
  });
