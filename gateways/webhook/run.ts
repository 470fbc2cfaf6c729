/** Runs the export to a webhook for the command line: checks its address, and follows its secrets. */
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { resolve } from 'node:path';
import type { Context } from '../../cli/context.ts';
import { usageError } from '../../cli/fault.ts';
import { keepTrying } from '../../cli/ledger/keep-trying.ts';
import { type Output, warningOn } from '../../cli/output/output.ts';
import { watch } from '../../client/follow-changes.ts';
import { parseNodeUrl, tlsNeededFault } from '../../client/rpc/node-url.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { readNamedFile } from '../../server/auth/files.ts';
import { CLOUD_EVENT_TYPE, type CloudEvent } from '../follower/events.ts';
import type { EventOptions } from '../follower/options.ts';
import { runEventExport } from '../follower/run.ts';
import { ANEW, CursorFolder, defaultFolder } from './cursor-folder.ts';
import { exportToWebhook } from './exporter.ts';
import { postWebhook } from './post.ts';
import { parseSecrets, signedHeaders } from './signature.ts';

export interface RunOptions extends EventOptions {
  readonly url: string;
  readonly secretFile?: string;
  readonly state?: string;
}

const SECRET_VARIABLE = 'QUORATE_WEBHOOK_SECRET';

/** Nothing shows more of the URL than its origin, as any other part may be a secret. */
export async function runExport(options: RunOptions, context: Context): Promise<void> {
  const { output, home } = context;
  const address = parseNodeUrl(options.url);
  if (address === null) throw usageError('--url is not a valid URL', 'write it like https://erp.example/hooks/ledger');
  const url = new URL(address.url);
  if (address.isPlain) throw new FaultError(tlsNeededFault(url.origin, 'the events'));

  const state = resolve(options.state ?? defaultFolder(home, url));

  using closing = new DisposableStack();
  const ended = closing.adopt(new AbortController(), controller => controller.abort());
  const keys = await followSecrets(options, output, ended.signal);
  const agent = new (url.protocol === 'https:' ? HttpsAgent : HttpAgent)({ keepAlive: true });
  closing.defer(() => agent.destroy());
  const fixed = { ...address.headers, 'content-type': CLOUD_EVENT_TYPE };
  function send(event: CloudEvent, signal: AbortSignal): Promise<void> {
    const body = JSON.stringify(event);
    return postWebhook({ url, agent, body, signal, headers: { ...fixed, ...signedHeaders(keys(), event.id, body) } });
  }

  using folder = new CursorFolder(state);
  output.note(`The cursor is kept in ${state}.`);
  const ports = { folder, send, onRetry: keepTrying(output).onRetry };
  await runEventExport(options, context, { to: url.origin, anew: ANEW }, run => exportToWebhook(run, ports));
}

/** Returns a function that gives the keys in force. A file may change while the export runs. */
async function followSecrets(
  { secretFile }: RunOptions,
  output: Output,
  signal: AbortSignal,
): Promise<() => readonly Buffer[]> {
  let keys: readonly Buffer[];
  const variable = process.env[SECRET_VARIABLE];
  if (secretFile !== undefined) {
    const apply = (text: string): void => {
      keys = parseSecrets(text, secretFile);
    };
    // The error for a missing file would show it.
    if (secretFile.startsWith('whsec_') && secretFile.length > 37)
      throw usageError('--secret-file has a secret, not a file', `put it into a file, or into ${SECRET_VARIABLE}`);
    await watch(() => readNamedFile('--secret-file', secretFile), apply, warningOn(output, signal));
  } else if (variable) keys = parseSecrets(variable, SECRET_VARIABLE);
  else
    throw usageError(
      'every request is signed, and there is no secret',
      `give --secret-file or ${SECRET_VARIABLE}; make a secret with: echo whsec_$(openssl rand -base64 32)`,
    );
  return () => keys;
}
