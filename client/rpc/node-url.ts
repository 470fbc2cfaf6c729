/** URLs of nodes as users enter them, optionally with a token, or the user name and password for a proxy. */
import { type Fault, FaultError } from '../../ledger/types/errors.ts';

/** A bearer token, or a function that returns the current one. That is called for each request, so it should cache. */
export type AuthToken = string | (() => string | Promise<string>);

export interface AuthOptions {
  /**
   * The token for nodes that need one. A node could use it in your name, so with several nodes, mark those that it is
   * for, as in `https://bearer@node.example`. A node gets another token by `https://bearer:TOKEN@node.example`.
   */
  readonly authToken?: AuthToken | undefined;
}

/** The user name that makes the password of a URL a bearer token. Without a password, it asks for `authToken`. */
const BEARER = 'bearer';

/** The end of a URL that says that its network encrypts by itself, as a VPN or a service mesh does. */
export const PLAIN_HTTP = '#plain-http';

export interface NodeUrl extends AuthOptions {
  /** The URL without user name and password. It is safe to show. */
  readonly url: string;
  /** The headers that each request needs. */
  readonly headers: { readonly authorization?: string };
  /** Set if requests would cross a network in clear, so that they may carry no secret. */
  readonly isPlain?: true;
  /** Set if the URL says that `authToken` is for this node. */
  readonly isMarked?: true;
}

export const URL_HINT = 'write it like http://127.0.0.1:7401, or with IPv6 like http://[::1]:7401';

/** Whether a host of a URL or of the header `Host` is this machine, whatever a name server says. */
export const isLoopbackName = (host: string): boolean => /^(localhost|127(\.\d+){3}|0\.0\.0\.0|\[?::1?\]?)$/.test(host);

export const tlsNeededFault = (url: string, secret: string): Fault => ({
  code: 'TLS_NEEDED',
  message: `${secret} would travel to ${url} unencrypted`,
  hint: `use https; if the network encrypts by itself, end the address with ${PLAIN_HTTP}`,
  data: { url },
});

/**
 * Parses the URL of a node. Returns null if it is not an HTTP or HTTPS URL. In a web page, the URL can be relative to
 * the page.
 */
export function parseNodeUrl(text: string): NodeUrl | null {
  const { location } = globalThis as { readonly location?: { readonly href: string } };
  const trimmed = text.trim();
  const url = URL.canParse(trimmed, location?.href) ? new URL(trimmed, location?.href) : null;
  if (url === null || !/^https?:$/.test(url.protocol)) return null;
  const { username, password } = url;
  // fetch refuses URLs with credentials.
  url.username = '';
  url.password = '';
  const isPlain = url.protocol === 'http:' && !isLoopbackName(url.hostname) && url.hash !== PLAIN_HTTP;
  url.hash = '';
  const address = { url: url.href, ...(isPlain && { isPlain }) };
  if (username === '' && password === '') return { ...address, headers: {} };
  if (username === BEARER && password === '') return { ...address, headers: {}, isMarked: true };
  const isToken = username === BEARER && /^[\w-]+\.[\w-]+\.[\w-]*$/.test(password);
  const basic = (): string => btoa(`${decodePercent(username)}:${decodePercent(password)}`);
  return { ...address, headers: { authorization: isToken ? `Bearer ${password}` : `Basic ${basic()}` } };
}

/** A token that was read from a file or copied from a terminal has white space, and often the name of its scheme. */
export const bareToken = (text: string): string => text.replace(/^\s*Bearer\s|\s/gi, '');

/** The headers with which the next request to a node proves who sends it. */
export async function credentialsOf({ headers, authToken }: NodeUrl): Promise<NodeUrl['headers']> {
  if (headers.authorization !== undefined || authToken === undefined) return headers;
  return { authorization: `Bearer ${bareToken(typeof authToken === 'string' ? authToken : await authToken())}` };
}

/**
 * Returns those of the nodes that the one token of a client is for. Throws AUTH_NODES_UNMARKED if that is not known.
 */
function tokenHolders(nodes: readonly NodeUrl[]): readonly NodeUrl[] {
  const marked = nodes.filter(({ isMarked }) => isMarked);
  if (marked.length > 0) return marked;
  const open = nodes.filter(({ headers }) => headers.authorization === undefined);
  const origins = [...new Set(open.map(({ url }) => new URL(url).origin))];
  if (origins.length <= 1) return open;
  throw new FaultError({
    code: 'AUTH_NODES_UNMARKED',
    message: `nothing was sent: it is not known which of ${origins.join(', ')} the token is for`,
    hint: `a node could use it in your name: mark each that may have it, as in ${origins[0]!.replace('//', `//${BEARER}@`)}`,
  });
}

/**
 * Puts a token into those of the URLs that it is for, so that it stays with them in any part of the list. Besides the
 * marked ones, these are those that it would be for in the list `own`. Throws like {@link parseNodeUrls}.
 */
export function withToken(texts: readonly string[], token: string, own: readonly string[] = texts): string[] {
  const originOf = ({ url }: NodeUrl): string => new URL(url).origin;
  const nodes = parseNodeUrls(texts);
  const holders = parseNodeUrls(nodes.some(({ isMarked }) => isMarked) ? texts : own, token).filter(n => n.authToken);
  return nodes.map((node, i) =>
    node.headers.authorization === undefined && holders.some(holder => originOf(holder) === originOf(node))
      ? Object.assign(new URL(texts[i]!), { username: BEARER, password: token }).href
      : texts[i]!,
  );
}

/**
 * Decodes percent escapes to one character per byte, which is what `btoa` takes. Unlike `decodeURIComponent`, it leaves
 * a percent sign that begins no escape as it is.
 */
const decodePercent = (text: string): string =>
  text.replace(/%([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));

/**
 * Parses the URLs of several nodes, and gives `authToken` to those that it is for. Throws a {@link FaultError}: BAD_URL
 * if one is invalid, TLS_NEEDED if others could read the credentials on their way to it, and AUTH_NODES_UNMARKED.
 */
export function parseNodeUrls(texts: readonly string[], authToken?: AuthToken): NodeUrl[] {
  const nodes = texts.map(text => {
    const url = parseNodeUrl(text);
    if (url !== null) return url;
    throw new FaultError({
      code: 'BAD_URL',
      message: `${JSON.stringify(withoutPassword(text))} is not a valid URL`,
      hint: URL_HINT,
    });
  });
  const holders = authToken === undefined ? [] : tokenHolders(nodes);
  return nodes.map(node => {
    const hasToken = holders.includes(node);
    if (node.isPlain && (hasToken || node.headers.authorization !== undefined))
      throw new FaultError(tlsNeededFault(node.url, 'the token or password'));
    return hasToken ? { ...node, authToken } : node;
  });
}

/**
 * Removes user name and password from a URL, so that it can be shown. If the URL is invalid, everything that could be a
 * password is removed.
 */
export function withoutPassword(text: string): string {
  if (!text.includes('@')) return text;
  return parseNodeUrl(text)?.url ?? text.replace(/^(\s*[a-z]+:\/\/)?.*@/is, '$1');
}
