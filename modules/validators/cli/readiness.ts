/** Tells a voter who is not ready for a change, and waits for one that has passed while the validators declare. */

import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { isChecked, printable, type SigningContext } from '../../../cli/module.ts';
import type { AwaitedChange, Methods, ProposalState, ValidatorReadiness } from '../../../client/api.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { checkKeyInUse } from './key-check.ts';

export type Proposed = Pick<ProposalState, 'change' | 'isUnchecked'>;
type Change = Proposed['change'];
type Poll = Methods['validator_pollReadiness']['result'];

const LOOK_AGAIN_MS = 200;
const POLL_AGAIN_MS = 2_000;

const needsReadiness = ({ type }: Change): boolean => !['administrator', 'ether', 'parameters'].includes(type);

const isTrying = ({ obstacle }: ValidatorReadiness): boolean => obstacle?.code === 'UPGRADE_UNTRIED';

const areEnough = ({ needed, validators }: Poll, counts: (validator: ValidatorReadiness) => boolean): boolean =>
  validators.reduce((sum, each) => sum + (each.obstacle === null || counts(each) ? each.power : 0), 0) >= needed;

const obstacleLines = ({ validators }: Poll): string[] =>
  validators.flatMap(({ name, member, obstacle }) =>
    obstacle ? printable(`${name} of ${member} ${obstacle.message} (${obstacle.code}): ${obstacle.hint}`) : [],
  );

const poll = async (rpc: Rpc, { change, isUnchecked }: Proposed): Promise<Poll> =>
  unwrap(await rpc.call('validator_pollReadiness', { change, isUnchecked }));

export const awaitedAt = async (rpc: Rpc): Promise<readonly AwaitedChange[]> =>
  unwrap(await everyItem(rpc, 'validator_listAwaited', {}));

/** What a change waits for, in lines. */
export async function waitText(rpc: Rpc, awaited: AwaitedChange): Promise<string> {
  const { change, ready, needed } = awaited;
  const { height } = unwrap(await rpc.call('chain_getStatus', {}));
  const what =
    change.type === 'module' && change.from > height + 1
      ? `height ${change.from}, and then for validators with a voting power of ${needed} to be ready`
      : `validators with a voting power of ${needed} to be ready, and ${ready} have declared that they are`;
  return [`waits for ${what}`, ...obstacleLines(await poll(rpc, awaited))].join('\n  ');
}

/**
 * These two would wait for ever, as no operator is about to do anything. Only a proposal with --anyway gets past them.
 */
function checkCanBeReady(change: Change, polled: Poll): void {
  if (areEnough(polled, isTrying)) return;
  const unsafe = polled.validators.find(({ obstacle }) => obstacle?.code === 'UPGRADE_UNSAFE');
  if (unsafe?.obstacle)
    throw new FaultError({
      ...unsafe.obstacle,
      message: `this version cannot follow the one that runs: ${unsafe.name} ${unsafe.obstacle.message}`,
    });
  if (change.type === 'replace' && polled.validators.some(({ key, obstacle }) => key === change.newKey && obstacle))
    throw new FaultError({
      code: 'QUORUM_AWAY',
      message: `the network cannot do without this validator, and no node runs with its new key ${change.newKey}`,
      hint:
        'keep the old key in use until the change is made, and start any other validators first; ' +
        'if the network may stand still until the new key is in use, propose it with --anyway',
    });
}

/** Throws UPGRADE_UNSAFE and QUORUM_AWAY, unless --anyway is given. */
export async function reviewReadiness({ rpc, output, options }: SigningContext, proposed: Proposed): Promise<void> {
  const { change } = proposed;
  if (!needsReadiness(change)) return;
  let polled = await poll(rpc, proposed);
  const isUndecided = (): boolean => !areEnough(polled, () => false) && polled.validators.some(isTrying);
  if (isUndecided()) output.note('the validators are trying this version on the stored values');
  for (const until = performance.now() + options.timeout; isUndecided() && performance.now() < until;) {
    await sleep(POLL_AGAIN_MS);
    polled = await poll(rpc, proposed);
  }
  if (isChecked(options)) checkCanBeReady(change, polled);
  for (const line of obstacleLines(polled)) output.note(`note: ${line}`);
}

/** For a bond, which changes the set without a vote, and so without declarations. Throws QUORUM_AWAY. */
export async function checkQuorumReady({ rpc, output }: SigningContext, change: Change): Promise<void> {
  if (change.type === 'add') await checkKeyInUse(rpc, change);
  const polled = await poll(rpc, { change, isUnchecked: false });
  const lines = obstacleLines(polled);
  if (!areEnough(polled, () => false))
    throw new FaultError({
      code: 'QUORUM_AWAY',
      message: `this change could stop the network: afterwards a block needs a voting power of ${polled.needed}; ${lines.join('; ')}`,
      hint: 'start those first; if they run and are connected to the others, give --anyway',
    });
  for (const line of lines) output.note(`note: ${line}`);
}

async function isInForce(rpc: Rpc, change: Change): Promise<boolean> {
  if (change.type === 'module') {
    const known = await rpc.call('module_get', { name: change.name });
    return known.ok && known.value.active?.hash === change.hash;
  }
  if (!('key' in change)) {
    const { engine, rulesVersion } = unwrap(await rpc.call('chain_getStatus', {}));
    return change.type === 'engine'
      ? engine === change.engine
      : change.type === 'rules' && rulesVersion >= change.version;
  }
  const key = change.type === 'replace' ? change.newKey : change.key;
  const found = unwrap(await everyItem(rpc, 'validator_list', {})).find(each => each.key === key);
  return change.type === 'power' ? found?.power === change.power : (found === undefined) === (change.type === 'remove');
}

/** A scheduled module has its first possible height as `from`. */
const isAbout = ({ change: awaited }: Proposed, change: Change): boolean =>
  isDeepStrictEqual({ ...awaited, from: 0 }, { ...change, from: 0 });

async function follow({ rpc, output, options }: SigningContext, change: Change): Promise<void> {
  const until = performance.now() + options.timeout;
  for (let pollAt = 0; ; await sleep(LOOK_AGAIN_MS)) {
    const awaited = (await awaitedAt(rpc)).find(each => isAbout(each, change));
    if (awaited === undefined) break;
    if (performance.now() < pollAt) continue;
    pollAt = performance.now() + POLL_AGAIN_MS;
    const { height } = unwrap(await rpc.call('chain_getStatus', {}));
    const isDue = awaited.change.type !== 'module' || awaited.change.from <= height + 1;
    if (isDue && performance.now() < until && areEnough(await poll(rpc, awaited), isTrying)) continue;
    // A validator does not answer at the moment of a change.
    if (await isInForce(rpc, change)) break;
    return output.warn(`the proposal has passed, and ${await waitText(rpc, awaited)}`);
  }
  const open = unwrap(await everyItem(rpc, 'validator_listProposals', {}));
  if (output.json || open.some(each => isAbout(each, change)) || !(await isInForce(rpc, change))) return;
  // The event is in the receipt of the last declaration, and voters look for it here.
  output.answerLine(
    null,
    () => `  validators.changed: the ${change.type === 'module' ? 'module runs' : 'change is in force'}`,
  );
}

/** After a vote: returns once the change is in force, or waits for somebody. The vote stands whatever happens here. */
export async function followChange(context: SigningContext, change: Change): Promise<void> {
  if (context.options.offline !== undefined || !needsReadiness(change)) return;
  await follow(context, change).catch(error => {
    if (!(error instanceof FaultError)) throw error;
    context.output.note(`quorate validators proposals shows whether the change still waits (${error.code})`);
  });
}
