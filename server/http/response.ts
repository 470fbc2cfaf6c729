/**
 * Sends HTTP responses: JSON with headers that keep browsers from treating it as a page, for results as well as errors.
 */

import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { FastifyReply } from 'fastify';
import type { Fault } from '../../ledger/types/errors.ts';
import { challengeOf } from '../auth/bearer.ts';
import { errorObject, errorText, fault, httpStatus } from '../errors.ts';
import { discardBody } from './request-body.ts';

/**
 * API responses are not pages. These headers make sure that a browser that opens one shows nothing active, and that
 * pages of other origins cannot embed it.
 */
export const JSON_HEADERS = {
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
  'cross-origin-resource-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'content-type': 'application/json; charset=utf-8',
};

export const sendJson = (reply: FastifyReply, text: string): FastifyReply => reply.headers(JSON_HEADERS).send(text);

/** Whether a response that is not sent yet has to wait for an earlier one on its connection. */
export const isPipelined = (response: ServerResponse): boolean => response.socket === null;

/** Whether a response on this connection is not finished yet. Node has no public way to ask. */
export const isResponding = (socket: Socket): boolean => Boolean(Reflect.get(socket, '_httpMessage'));

/**
 * Begins the response to a failed request, in whatever format: discards the request's body, and sets the status and the
 * headers that go with the error.
 */
export function beginError(reply: FastifyReply, reason: Fault): void {
  discardBody(reply.request.raw);
  reply.code(httpStatus(reason.code));
  const challenge = challengeOf(reason);
  if (challenge !== null) reply.header('www-authenticate', challenge);
  const { retryAfterMs } = errorObject(reason).data;
  if (typeof retryAfterMs === 'number') reply.header('retry-after', Math.ceil(retryAfterMs / 1_000));
}

/** Sends an error, with its HTTP status. */
export function sendError(reply: FastifyReply, reason: Fault, text = errorText(null, reason)): FastifyReply {
  beginError(reply, reason);
  return sendJson(reply, text);
}

/** The request did not arrive in time, because the client is slow or this node is busy. */
const TIMEOUT = 'ERR_HTTP_REQUEST_TIMEOUT';
const STATUS_LINES: Readonly<Record<string, string>> = {
  [TIMEOUT]: '408 Request Timeout',
  HPE_HEADER_OVERFLOW: '431 Request Header Fields Too Large',
};

/**
 * Handles a connection that did not send a valid HTTP request: sends an error if the socket is still writable, and
 * closes it.
 */
export function handleClientError(error: { readonly code?: string }, socket: Socket): void {
  if (error.code === 'ECONNRESET' || !socket.writable) {
    socket.destroy();
    return;
  }
  const status = STATUS_LINES[error.code ?? ''] ?? '400 Bad Request';
  const reason =
    error.code === TIMEOUT
      ? fault('BUSY', 'the request did not arrive in time')
      : fault('BAD_HTTP_REQUEST', 'not a request that this server can read');
  const body = errorText(null, reason);
  const headers = `Content-Type: application/json\r\nContent-Length: ${Buffer.byteLength(body)}\r\nConnection: close`;
  socket.write(`HTTP/1.1 ${status}\r\n${headers}\r\n\r\n${body}`);
  socket.destroySoon();
}
