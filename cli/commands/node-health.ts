/** `quorate node health`: the probe for containers and supervisors, with or without TLS. */
import type { Command } from 'commander';
import { unreachableFault } from '../../client/rpc/node-faults.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { type Context, contextOf } from '../context.ts';
import { configOf, ownRpcUrl } from '../network/directory.ts';
import { readiness } from '../network/readiness.ts';

/** A node under load must not be taken for dead. */
const ANSWER_MS = 10_000;

export function registerHealth(node: Command): void {
  node
    .command('health')
    .description('exit with 0 if the node of --home is ready, and with 1 if not; needs no token or certificate')
    .option('--live', 'exit with 0 if it answers at all')
    .addHelpText('after', '\nExample:\n  quorate node health --home net/node0')
    .action(({ live }: { readonly live?: true }, command: Command) => probe(live === true, contextOf(command)));
}

/** A probe sends no secret, and a certificate that has expired is no reason to restart a validator. */
async function fetchUnverified(): Promise<typeof fetch> {
  const { fetchWith } = await import('../auth/undici.ts');
  return fetchWith({ rejectUnauthorized: false });
}

async function probe(isLiveEnough: boolean, { home, output }: Context): Promise<void> {
  const config = configOf(home);
  const url = ownRpcUrl(config);
  const answer = await readiness(url, config.tls.certificate === null ? fetch : await fetchUnverified(), ANSWER_MS);
  if (answer === null) throw new FaultError(unreachableFault(url, 'no answer', 'start the node, or read its log'));
  const { reasons } = answer;
  const ready = reasons.length === 0;
  if (!ready && !isLiveEnough)
    throw new FaultError({
      code: 'NOT_READY',
      message: reasons.join('; '),
      hint: 'quorate doctor looks for the cause',
    });
  output.answer({ url, ready, reasons }, () => (ready ? 'ready' : `live, but not ready: ${reasons.join('; ')}`));
}
