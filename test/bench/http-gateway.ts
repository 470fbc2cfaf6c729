/** Callers that each make a payment under a name of its own and wait for it: through the gateway, and with the library. */
import { dirname } from 'node:path';
import { rpcClient } from '../../app/client.ts';
import { sendOperations } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { payment, planFor, startGateway, tokenFor } from '../gateways/http/e2e/gateway.ts';
import { TOKEN } from '../support/funded-network.ts';
import { startBenchNetwork } from './bench-network.ts';
import { HttpConnection } from './http-connection.ts';
import { type BenchProgress, type BenchResult, type BenchSizes, percentile, rounded } from './result.ts';

type Pay = (name: string) => Promise<void>;

/** Returns the payments per second. */
async function measure(callers: readonly Pay[], prefix: string, count: number, onDone: (done: number) => void) {
  let begun = 0;
  let done = 0;
  async function work(pay: Pay): Promise<void> {
    while (begun < count) {
      await pay(`${prefix}-${begun++}`);
      onDone(++done);
    }
  }
  const start = performance.now();
  await Promise.all(callers.map(work));
  return (1_000 * count) / (performance.now() - start);
}

/** The two take turns, so that other load on the machine hits both. The ratio is the median of the rounds. */
export async function benchHttpGateway(
  {
    clients,
    transactions,
    validators,
    rounds,
  }: Pick<Required<BenchSizes>, 'clients' | 'transactions' | 'validators' | 'rounds'>,
  progress: BenchProgress,
): Promise<BenchResult> {
  await using network = await startBenchNetwork({ validators, senders: 2 });
  const [payer, payee] = [network.senders[0]!, network.senders[1]!.address];
  const urls = network.nodes.map(({ url }) => url);
  const plan = await planFor(dirname(network.nodes[0]!.home), payer.key, urls);
  const authorization = `Authorization: Bearer ${await tokenFor(plan.authHome, 'submit')}\r\n`;
  const body = JSON.stringify(payment(payee, '1'));
  const rpc = rpcClient({ urls });
  const withLibrary: Pay = async once => {
    unwrap(
      await sendOperations(rpc, payer, [operationOf(transfer, { token: TOKEN, to: payee, amount: 1n })], { once }),
    );
  };
  const through =
    (connection: HttpConnection): Pay =>
    async name => {
      const answer = await connection.post(body, `${authorization}Idempotency-Key: ${name}\r\n`);
      if (!answer.includes('"status":"succeeded"')) throw new Error(`a payment has failed: ${answer}`);
    };
  const gateway = await startGateway(plan);

  async function round(step: string): Promise<{ readonly library: number; readonly gateway: number }> {
    const run = (callers: readonly Pay[], way: string) =>
      measure(callers, `${way}-${step}`, transactions, done => progress(`Round ${step}, ${way}`, done, transactions));
    const library = await run(Array<Pay>(clients).fill(withLibrary), 'library');
    const open = () => HttpConnection.open(`${gateway.url}/v1/transactions?timeoutMs=60000`);
    const connections = await Promise.all(Array.from({ length: clients }, open));
    try {
      return { library: rounded(library), gateway: rounded(await run(connections.map(through), 'gateway')) };
    } finally {
      for (const connection of connections) connection.close();
    }
  }

  try {
    await round('warm-up');
    const runs: Awaited<ReturnType<typeof round>>[] = [];
    for (let i = 1; i <= rounds; i++) runs.push(await round(String(i)));
    const median = (of: (run: (typeof runs)[number]) => number): number => percentile(runs.map(of), 0.5);
    return {
      name: 'gateway',
      value: median(run => run.gateway),
      unit: 'transactions/s',
      ratio: rounded(
        median(run => run.gateway / run.library),
        3,
      ),
      limit: median(run => run.library),
      figures: { clients, validators, runs },
    };
  } finally {
    await gateway.kill();
  }
}
