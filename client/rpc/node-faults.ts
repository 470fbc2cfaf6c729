/** Faults for what a node answers, or fails to answer. */

import { type Fault, FaultError, type Result } from '../../ledger/types/errors.ts';
import type { ErrorObject } from '../api.ts';
import type { MethodFamily } from '../module.ts';
import { objectOf } from './untrusted-json.ts';

/** Hint for browsers, which do not tell a page why a request failed. */
export const ORIGIN_HINT =
  'check that a node runs there, and that its rpc.origins in config.toml names the origin of this page';

/** Converts the error object of a JSON-RPC response to a fault. Its number becomes `data.number`. */
export function faultOf(error: ErrorObject, family?: MethodFamily): Fault {
  const { code: number, message, data } = error;
  const { code, hint, message: _repeated, ...rest } = objectOf(family?.errorDataOf?.(error) ?? data);
  return {
    code: typeof code === 'string' ? code : 'RPC_ERROR',
    message: String(message),
    hint: typeof hint === 'string' ? hint : '',
    data: { ...rest, number },
  };
}

/** Matches the codes of Node for a TLS certificate that it does not accept. */
const CERTIFICATE_REASON = /CERT|LEAF_SIGNATURE/;

/** No node answers at `url`, because of `reason`. */
export function unreachableFault(
  url: string,
  reason: string,
  hint = 'check that a node runs there, or give the address of another one',
): Fault {
  if (CERTIFICATE_REASON.test(reason))
    return {
      code: 'UNREACHABLE',
      message: `the certificate of ${url} is not valid here: ${reason}`,
      hint:
        'ask whoever runs the server there to renew it; if you trust a certificate that no public authority has ' +
        'signed, give its file with --tls-ca, or set NODE_EXTRA_CA_CERTS to it',
      data: { url },
    };
  return {
    code: 'UNREACHABLE',
    message: `nothing answers at ${url}: ${reason}`,
    hint,
    data: { url },
  };
}

/**
 * The node belongs to the network with the genesis `genesisId`, but the caller follows the one with the genesis
 * `expectedId`.
 */
export function otherNetworkFault(node: string, expectedId: string, genesisId: string): Fault {
  return {
    code: 'OTHER_NETWORK',
    message: `${node} is of a network with the genesis ${genesisId}, not ${expectedId}`,
    hint:
      'use nodes of the same network; ' +
      'if the network was created again, start from 1:0 and discard what was stored of the old one',
    data: { genesisId },
  };
}

/** The server at `url` answers, but not like a Quorate node. */
export function badAnswerFault(url: string): Fault {
  return {
    code: 'BAD_ANSWER',
    message: `the server at ${url} does not answer like a Quorate node`,
    hint: 'give the address of the RPC port of a node, and use the version of this program that the node runs',
    data: { url },
  };
}

/** The fault of a proxy that denied access, by its HTTP status; null for any other status. */
export function accessFault(url: string, status: number): Fault | null {
  if (status === 401)
    return {
      code: 'SIGN_IN_NEEDED',
      message: `${url} requires a valid user name and password`,
      hint: 'add them to the address: https://NAME:PASSWORD@node.example, with %40 for @, %3A for : and %2F for /',
      data: { url },
    };
  if (status !== 403) return null;
  return {
    code: 'ACCESS_REFUSED',
    message: `${url} denied access`,
    hint: 'ask whoever runs the node, or the proxy in front of it',
    data: { url },
  };
}

/** Errors that concern only this node or this moment: the same call may succeed on another node, or later. */
const TRANSIENT_CODES: readonly string[] = [
  'BUSY',
  'SYNCING',
  'NOT_CURRENT',
  'RATE_LIMITED',
  'UNREACHABLE',
  'BAD_ANSWER',
];

/** Whether the same call may succeed on another node, or later. */
export const isTransient = ({ code, data }: Fault): boolean =>
  TRANSIENT_CODES.includes(code) || typeof data?.retryAfterMs === 'number';

/**
 * Whether another node may answer although this one cannot: it no longer has the data or cannot read it, is not ready,
 * denies access, or is of another network.
 */
export const isNodeSpecific = ({ code }: Fault): boolean =>
  code.startsWith('AUTH_') ||
  [
    'PRUNED',
    'STORE_DAMAGED',
    'STORE_FAILED',
    'DISK_FULL',
    'SIGN_IN_NEEDED',
    'ACCESS_REFUSED',
    'TLS_NEEDED',
    'NOT_READY',
    'OTHER_NETWORK',
  ].includes(code);

/**
 * Whether a node has failed to look something up, as it is busy, broken or out of reach. Unlike NOT_FOUND or PRUNED,
 * such a fault says nothing about what the node has, and must never be taken for "there is none".
 */
export const isUnanswered = (fault: Fault): boolean =>
  isTransient(fault) || fault.code === 'INTERNAL_ERROR' || (isNodeSpecific(fault) && fault.code !== 'PRUNED');

/** Returns null if the node says that it has no such thing. Throws the fault of a call that {@link isUnanswered}. */
export function valueIfAny<T>(answer: Result<T, Fault>): T | null {
  if (!answer.ok && isUnanswered(answer.error)) throw new FaultError(answer.error);
  return answer.ok ? answer.value : null;
}
