/** Puts together what a node does about the changes that validators have to be ready for. */

import { createDeclarer } from '../changes/declarer.ts';
import { Obstacles } from '../changes/obstacles.ts';
import { createPolling, type Polling } from '../changes/poll.ts';
import { guardReceipts } from '../changes/submissions.ts';
import { guardVotes } from '../changes/vote-guard.ts';
import { nextBlockTime } from '../clock.ts';
import type { MethodPorts } from '../rpc/methods/methods.ts';
import { requestOf, type Service } from '../rpc/services.ts';
import type { Consensus } from './consensus.ts';
import type { Context } from './context.ts';
import type { Ledger } from './ledger.ts';

const SERVICE = 'validators';
/** Readiness is also checked at this interval, because no block tells a node that a bundle has been installed. */
const LOOK_AGAIN_MS = 1_000;

/** Starts the service that declares readiness, and returns the ports of the API with submissions guarded. */
export function startChanges(context: Context, ledger: Ledger, consensus: Consensus, ports: MethodPorts): MethodPorts {
  const { home, modules, scheduler, log } = context;
  const { chain, state } = ledger;
  const { agreement, intake, pool, clock } = consensus;
  const { signer, network } = agreement;
  const now = () => nextBlockTime(chain.final, clock.now);
  const failed = (error: unknown): void => context.requestFaults.record('the readiness for a change', error);
  let isStopped = false;
  let isDue = false;

  const obstacles = new Obstacles({
    chain,
    state,
    scheduler,
    signer,
    isStandby: home.config.validator.standby,
    checkVersion: modules.apis.find(api => api.checkVersion)?.checkVersion,
    status: agreement.status,
    advanced: look,
    failed,
  });
  const declare =
    signer &&
    createDeclarer({
      chain,
      signer,
      obstacles,
      log,
      now,
      isWaiting: pool.has,
      submit: transaction => !isStopped && intake.submitOwn(transaction),
    });

  function look(): void {
    if (isDue) return;
    isDue = true;
    setImmediate(() => {
      isDue = false;
      try {
        if (!isStopped) declare?.();
      } catch (error) {
        failed(error);
      }
    });
  }

  const timer = setInterval(look, LOOK_AGAIN_MS).unref();
  const polling = createPolling({
    chain,
    obstacles,
    self: () => signer?.binding?.key ?? null,
    peerOf: network.peerOf,
    request: requestOf(SERVICE, network),
  });
  const service: Service & Polling = {
    ...polling,
    finalised(block) {
      obstacles.finalised(block);
      look();
    },
    stop() {
      isStopped = true;
      clearInterval(timer);
      return obstacles.stop();
    },
  };
  context.services.set(SERVICE, service);
  context.onStop(service.stop);
  const submit = guardVotes({
    chain,
    now,
    poll: polling.poll,
    waiting: pool.get,
    check: (bytes, caller) => intake.check(bytes, caller),
    submit: guardReceipts(ports.submitter, () => [
      agreement.quorumGuard,
      ...context.services.values().flatMap(({ guard }) => (guard ? [guard] : [])),
    ]),
  });
  return { ...ports, submitter: { ...ports.submitter, submit } };
}
