/**
 * Sends one request to the vault. It does not use `fetch`, whose global settings, such as a proxy or the certificates
 * for nodes, are not meant for the vault's token.
 */
import type { Agent, ClientRequest, IncomingMessage } from 'node:http';
import { FaultError } from '../../ledger/types/errors.ts';
import { followChanges, type Watching } from '../follow-changes.ts';
import { createDeadline } from '../rpc/timer.ts';
import { objectOf, tryParseJson } from '../rpc/untrusted-json.ts';
import { checkTls, type VaultSettings, type VaultTls } from './settings.ts';

/** Less than the five seconds after which a node gives up on its signer, so that it learns the reason. */
const ANSWER_MS_MAX = 4_000;
/** A key with thousands of versions is described in less. A faulty server could otherwise fill the memory. */
const ANSWER_BYTES_MAX = 4 * 1_024 * 1_024;
/** A signer's refusal, which repeats a message, must fit into a frame. */
const REASON_LENGTH_MAX = 200;

export interface Call {
  /** Below `/v1/`. */
  readonly path: string;
  /** Makes it a POST. */
  readonly body?: object;
  readonly signal?: AbortSignal | undefined;
}

export interface Reply {
  readonly status: number;
  readonly json: Readonly<Record<string, unknown>>;
  /** The vault's errors as one printable line. */
  readonly reason: string;
}

/** Follows no redirect. Rejects with VAULT_UNREACHABLE, VAULT_TLS, or the reason of the signal. */
export type Send = (call: Call, token: string) => Promise<Reply>;

export function connectVault({ address, namespace, tls }: VaultSettings, watching: Watching): Send {
  // An `import` would load both modules whenever a command starts.
  const protocol = process.getBuiltinModule(address.protocol === 'https:' ? 'node:https' : 'node:http');
  const agentWith = (files: VaultTls): Agent =>
    new protocol.Agent({ ...files, keepAlive: true, rejectUnauthorized: true, allowPartialTrustChain: true });
  const loaded = tls();
  let agent = agentWith(loaded);
  function replaceAgent(files: VaultTls): void {
    checkTls(files);
    // Requests that are under way end on the former connections, which are then not kept.
    agent.maxFreeSockets = 0;
    for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
    agent = agentWith(files);
  }
  if (Object.keys(loaded).length > 0) followChanges(loaded, tls, replaceAgent, watching);
  const base = `${address.href.replace(/\/+$/, '')}/v1/`;
  // Common firewalls refuse a request without a user agent.
  const fixed = {
    'user-agent': 'Quorate',
    'x-vault-request': 'true',
    ...(namespace && { 'x-vault-namespace': namespace }),
  };

  async function exchange({ path, body }: Call, token: string, signal: AbortSignal): Promise<Reply> {
    const headers = { ...fixed, 'x-vault-token': token, ...(body && { 'content-type': 'application/json' }) };
    for (;;) {
      const request = protocol.request(base + path, { method: body ? 'POST' : 'GET', headers, agent, signal });
      try {
        return await readReply(await responseTo(request, body), token);
      } catch (error) {
        // The server may have closed an idle connection just then. The loop ends with the first new connection.
        if (!request.reusedSocket || (error as NodeJS.ErrnoException).code !== 'ECONNRESET') throw error;
      }
    }
  }

  return async (call, token) => {
    const deadline = createDeadline(ANSWER_MS_MAX, call.signal);
    try {
      return await exchange(call, token, deadline.signal);
    } catch (error) {
      call.signal?.throwIfAborted();
      const { code, message } = error as NodeJS.ErrnoException;
      throw notConnected(address, deadline.hasPassed() ? `no answer in ${ANSWER_MS_MAX / 1_000} s` : (code ?? message));
    } finally {
      deadline.release();
    }
  };
}

const responseTo = (request: ClientRequest, body: object | undefined): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    request.on('response', resolve).on('error', reject);
    request.on('close', () => reject(new Error('the connection was closed')));
    request.end(body && JSON.stringify(body));
  });

async function readReply(response: IncomingMessage, token: string): Promise<Reply> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    bytes += chunk.length;
    if (bytes > ANSWER_BYTES_MAX) throw new Error('its answer is too long');
    chunks.push(chunk);
  }
  const json = objectOf(tryParseJson(Buffer.concat(chunks).toString()));
  const errors = Array.isArray(json.errors) ? json.errors.filter(each => typeof each === 'string') : [];
  const reason = errors
    .join('\n')
    .replaceAll(token, '[token]')
    .replace(/^\d+ errors? occurred:/, '')
    .trim()
    .replace(/^\* /, '')
    .replace(/\s*\n\s*(\* )?/g, ', ')
    .replace(/[^\x20-\x7e]/g, '?');
  return { status: response.statusCode!, json, reason: reason.slice(0, REASON_LENGTH_MAX) };
}

/** The codes of Node and OpenSSL for a certificate that is refused, by either side, or a server without TLS. */
const TLS_FAILURE = /CERT|^ERR_(TLS|SSL|OSSL)_|^UNABLE_TO_|^EPROTO$|^INVALID_(CA|PURPOSE)$/;

const notConnected = ({ origin }: URL, reason: string): FaultError =>
  new FaultError(
    TLS_FAILURE.test(reason)
      ? {
          code: 'VAULT_TLS',
          message: `there is no secure connection with the vault at ${origin}: ${reason}`,
          hint: 'check VAULT_ADDR, that VAULT_CACERT has the authority of the vault, and VAULT_CLIENT_CERT if it needs one',
        }
      : {
          code: 'VAULT_UNREACHABLE',
          message: `the vault at ${origin} cannot be reached: ${reason}`,
          hint: 'start it, or correct VAULT_ADDR',
        },
  );
