/** `quorate auth`: tokens for a node or a gateway that has no provider of them. */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { bareToken } from '../../client/rpc/node-url.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { prepareChange } from '../../node/home/change-config.ts';
import { loadConfig } from '../../node/home/config.ts';
import { replaceFile } from '../../node/home/replace-file.ts';
import { isKindScope, SCOPES, type Scope } from '../../server/auth/scopes.ts';
import { createKey } from '../../server/key-file.ts';
import { type Context, contextOf } from '../context.ts';
import { usageError } from '../fault.ts';
import { parseDisplayName, parseDuration } from '../input/parse.ts';
import { runningPid } from '../network/process.ts';
import { paragraph } from '../output/help.ts';
import { table } from '../output/layout.ts';
import { quoted } from '../output/shell.ts';

/** Loaded only by these commands, so that the others start without the library for tokens. */
const localTokens = () => import('../../server/auth/local-tokens.ts');

const SCOPE_FORMS = `${SCOPES.join(', ')}, or for the HTTP gateway submit:KIND`;

interface TokenOptions {
  readonly scope: readonly Scope[];
  readonly ttl: number;
  readonly name: string;
}

interface Issued {
  readonly id: string;
  readonly name: string;
  readonly scopes: readonly Scope[];
  readonly issuedAt: string;
  readonly expiresAt: string;
}

export function registerAuth(program: Command): void {
  const auth = program.command('auth').description('decide who may call the node of --home');
  auth
    .command('init')
    .description('make the node of --home answer only callers with a token, from its next start')
    .addHelpText(
      'after',
      paragraph(
        'Creates keys/auth.key, which signs the tokens, and sets auth.local in config.toml. See docs/access.md.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate auth init --home net/node0')
    .action((_options, command: Command) => init(contextOf(command)));
  auth
    .command('token')
    .description('print a new token for the node of --home')
    .requiredOption('--scope <scopes>', `what it allows, comma-separated: ${SCOPE_FORMS}`, parseScopes)
    .requiredOption('--ttl <duration>', 'how long it is valid, such as 12h or 30d', parseDuration)
    .option('--name <text>', 'who or what it is for, as auth list shows it', parseDisplayName, 'unnamed')
    .addHelpText('after', paragraph('The token is not stored. Commands that send transactions need read,submit.'))
    .addHelpText('after', '\nExample:\n  quorate auth token --home net/node0 --scope read --ttl 30d')
    .action((options: TokenOptions, command: Command) => issue(options, contextOf(command)));
  auth
    .command('list')
    .description('list the tokens that were issued for the node of --home')
    .addHelpText('after', '\nExample:\n  quorate auth list --home net/node0')
    .action((_options, command: Command) => list(contextOf(command)));
  auth
    .command('revoke')
    .description('end a token, and the subscriptions that use it, within seconds')
    .argument('<token>', 'the id that auth list shows, or the token itself, which can also be of a provider')
    .addHelpText('after', '\nExample:\n  quorate auth revoke 7c1f0e5a9b3d4c6e8f2a1b0d --home net/node0')
    .action((token: string, _options, command: Command) => revoke(bareToken(token), contextOf(command)));
}

function parseScopes(text: string, earlier: readonly Scope[] = []): readonly Scope[] {
  const named = [...earlier, ...(text.match(/[^\s,]+/g) ?? [''])];
  const kinds = new Set(named.filter(isKindScope));
  const words = named.filter(name => !isKindScope(name)).map(name => name.toLowerCase());
  const unknown = words.find(word => !SCOPES.some(scope => scope === word));
  if (unknown !== undefined) throw usageError(`${JSON.stringify(unknown)} is no scope`, `use ${SCOPE_FORMS}`);
  if (kinds.size > 0 && words.includes('submit'))
    throw usageError('the scope submit allows every kind of operation', 'leave it out to limit the token');
  return [...SCOPES.filter(scope => words.includes(scope)), ...kinds];
}

const configPath = (home: string): string => join(home, 'config.toml');

async function init({ home, output }: Context): Promise<void> {
  const path = configPath(home);
  const wasOn = loadConfig(path, {}).auth.local;
  const { authKeyPath, loadAuthKey } = await localTokens();
  if (!existsSync(authKeyPath(home))) createKey(authKeyPath(home));
  loadAuthKey(home);
  if (!wasOn) prepareChange(path, 'auth', { local: true })();
  const needsRestart = runningPid(home) !== null;
  output.answer({ home, key: authKeyPath(home), needsRestart }, () =>
    [
      needsRestart
        ? 'The node runs with the settings and the key that it had at its start. Restart it: then callers need a token.'
        : 'Callers need a token.',
      `Create one with: quorate auth token --home ${quoted(home)} --scope read --ttl 30d`,
    ].join('\n'),
  );
}

async function issue({ scope: scopes, ttl, name }: TokenOptions, context: Context): Promise<void> {
  const { home, output } = context;
  if (!loadConfig(configPath(home), process.env).auth.local)
    throw new FaultError({
      code: 'AUTH_NOT_INITIALISED',
      message: `the node of ${home} takes no tokens of its own`,
      hint: `run quorate auth init --home ${quoted(home)} first`,
    });
  if (scopes.some(isKindScope)) await (await import('./kinds.ts')).checkKindScopes(scopes, context);
  const { issuedDirectory, loadAuthKey, signToken, tokenId } = await localTokens();
  const now = Date.now();
  const token = await signToken(loadAuthKey(home), { subject: name, scopes, expiresAt: now + ttl });
  const issuedAt = new Date(now).toISOString();
  const expiresAt = new Date(now + ttl).toISOString();
  const issued: Issued = { id: tokenId(token), name, scopes, issuedAt, expiresAt };
  mkdirSync(issuedDirectory(home), { recursive: true });
  replaceFile(join(issuedDirectory(home), `${issued.id}.json`), `${JSON.stringify(issued)}\n`);
  output.note(`token ${issued.id} is valid until ${expiresAt}`);
  output.answer({ ...issued, token }, () => token);
}

async function list({ home, output }: Context): Promise<void> {
  loadConfig(configPath(home), {});
  const { issuedDirectory, namesIn, revokedDirectory } = await localTokens();
  const revoked = await namesIn(revokedDirectory(home));
  const stateOf = ({ id, expiresAt }: Issued): string =>
    revoked.includes(id) ? 'revoked' : Date.parse(expiresAt) <= Date.now() ? 'expired' : 'valid';
  const tokens = (await namesIn(issuedDirectory(home)))
    .filter(name => /^\w+\.json$/.test(name))
    .map((name): Issued => JSON.parse(readFileSync(join(issuedDirectory(home), name), 'utf8')))
    .sort((a, b) => Date.parse(a.issuedAt) - Date.parse(b.issuedAt))
    .map(issued => ({ ...issued, state: stateOf(issued) }));
  const rows = tokens.map(({ id, name, scopes, expiresAt, state }) => [id, name, scopes.join(','), expiresAt, state]);
  output.answer({ tokens }, () =>
    rows.length === 0 ? 'No tokens have been issued.' : table(['id', 'name', 'scopes', 'expires', 'state'], rows),
  );
}

async function revoke(given: string, { home, output }: Context): Promise<void> {
  const { auth } = loadConfig(configPath(home), process.env);
  const { isOwnToken, issuedDirectory, namesLocalIssuer, revokedDirectory, tokenId } = await localTokens();
  const isToken = /^eyJ[\w-]+\.eyJ[\w-]+\.[\w-]*$/.test(given);
  const id = isToken ? tokenId(given) : given.toLowerCase();
  const { relatedHomes } = await import('../../node/home/related-homes.ts');
  const related = relatedHomes(home);
  const homes = related.filter(path => existsSync(configPath(path)));
  const elsewhere = related.filter(path => !homes.includes(path));
  // A home that has moved may have issued it.
  const mayBeIssued =
    (!isToken && elsewhere.length > 0) || homes.some(path => existsSync(join(issuedDirectory(path), `${id}.json`)));
  const wasIssued = /^[\da-f]{24}$/.test(id) && mayBeIssued;
  // A token of another node would stay valid there.
  const isValidHere = async (): Promise<boolean> =>
    namesLocalIssuer(given) ? auth.local && isOwnToken(home, given) : auth.keys !== null;
  if (!wasIssued && !(isToken && (await isValidHere())))
    throw new FaultError({
      code: 'AUTH_TOKEN_UNKNOWN',
      message: `that is neither a token for the node of ${home} nor the id of one that was issued there`,
      hint: `quorate auth list --home ${quoted(home)} shows the ids`,
    });
  for (const path of homes) {
    mkdirSync(revokedDirectory(path), { recursive: true });
    writeFileSync(join(revokedDirectory(path), id), '', { flush: true });
  }
  if (elsewhere.length > 0)
    throw new FaultError({
      code: 'AUTH_REVOKED_IN_PART',
      message: `token ${id} is revoked here, but not for the nodes that have moved from ${elsewhere.join(', ')}`,
      hint: `run quorate auth revoke ${id} for them too; remove a node that is gone from auth/related/homes`,
      data: { id },
    });
  output.answer({ id, state: 'revoked' }, () => `Token ${id} is revoked for the node of ${homes.join(' and of ')}.`);
}
