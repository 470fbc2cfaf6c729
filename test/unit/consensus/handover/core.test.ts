/** Validator B of four, in a network in which block 1 is the last one of Raft, and PBFT follows. */
import { expect, test } from 'vitest';
import type { Effect, Event, Records } from '../../../../consensus/core.ts';
import { withHandover } from '../../../../consensus/handover/core.ts';
import { unwrap, wrap } from '../../../../consensus/handover/messages.ts';
import { engines } from '../../../../consensus/registry.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';
import type { Epoch } from '../../../../ledger/types/epoch.ts';
import type { NodeId } from '../../../../ledger/types/ids.ts';
import { emptyRecords } from '../../../simulation/records.ts';
import { CHAIN_ID } from '../../../simulation/stub-blocks.ts';
import { PARAMS } from '../../../simulation/world.ts';
import { A, B, blockBy, C, D, genesis, setOf, T0 } from '../raft/harness.ts';

const module = withHandover(engines.get('raft')!);
const validators = setOf(A, B, C, D);
const PBFT: Epoch = { engine: 'pbft', after: 1 };
const last = blockBy(A, 1);
const STATUS_REQUEST = { type: 'status-request', height: 1, nonce: 7, time: T0 };

function startCore(records: Records = emptyRecords('raft', 1)) {
  const core = module.create({ self: B, chainId: CHAIN_ID, params: PARAMS, seed: 1n });
  const resume = { records, blocks: [], head: genesis.id, header: genesis.header, votesLost: false };
  const first = core.start(T0, { ...resume, config: { validators } });
  const step = (event: Event<unknown>, now = T0) => core.step(now, event);
  return {
    core,
    first,
    step,
    applyLast: () =>
      step({ type: 'applied', head: last.id, header: last.header, config: { validators, epochs: [PBFT] } }),
    receive: (from: NodeId, message: unknown, now = T0) =>
      step({ type: 'message', from, message, signature: new Uint8Array(64) }, now),
  };
}

const sent = (effects: readonly Effect<unknown>[]) =>
  effects
    .filter(each => each.type === 'send')
    .map(({ to, message }) => ({ to, epoch: unwrap(message).epoch, message: unwrap(message).message }));

test('the last block of an engine stops its timers, starts the next one and is announced', () => {
  const { first, applyLast } = startCore();
  const effects = applyLast();
  const timers = first.flatMap(each => (each.type === 'timer' ? [each.timer] : []));
  expect(timers).not.toEqual([]);
  for (const timer of timers) expect(effects).toContainEqual({ type: 'timer', timer, after: null });
  expect(sent(effects)).toMatchObject([
    { to: 'all', epoch: PBFT, message: { type: 'status-request', height: 1 } },
    { to: 'all', message: { type: 'moved', height: 1 } },
  ]);
});

test('a message of the next engine waits for the last block of this one', () => {
  const { applyLast, receive } = startCore();
  expect(receive(C, wrap(PBFT, STATUS_REQUEST))).toEqual([]);
  expect(sent(applyLast())).toContainEqual({
    to: [C],
    epoch: PBFT,
    message: { type: 'status', height: 1, nonce: 7, recorded: true },
  });
});

test('a validator that still runs the old engine is told to fetch blocks, but not for each message', () => {
  const { applyLast, receive } = startCore();
  applyLast();
  const answer = [{ type: 'send', to: [C], message: { type: 'moved', height: 1 } }];
  const old = { ...STATUS_REQUEST, height: 0 };
  expect([0, 1, PARAMS.viewTimeoutMs].map(ms => receive(C, old, T0 + ms))).toEqual([answer, [], answer]);
});

test('a validator that is told so fetches blocks, and does not take the height as confirmed', () => {
  expect(startCore().receive(C, { type: 'moved', height: 5 })).toContainEqual({
    type: 'sync',
    height: 5,
    from: [C],
    isClaim: true,
  });
});

test('a validator with votes of a later engine only observes until it has the blocks before them', () => {
  const [[key, value]] = [...emptyRecords('pbft', 2)] as [[string, Uint8Array]];
  const { core, first, receive, applyLast } = startCore(new Map([[`pbft@1/${key}`, value]]));
  expect(sent([...first, ...receive(C, { ...STATUS_REQUEST, height: 0 })])).toEqual([]);
  expect(core.status().votesFrom).toBe(2);
  expect(sent(applyLast())).toContainEqual(expect.objectContaining({ epoch: PBFT }));
});

test('messages of the first engine keep their encoding, and those of a later one their signed bytes', () => {
  const [raft, pbft] = [engines.get('raft')!, engines.get('pbft')!];
  expect(encode(module.codec, STATUS_REQUEST)).toEqual(encode(raft.codec, STATUS_REQUEST));
  expect(module.signed(CHAIN_ID, wrap(PBFT, STATUS_REQUEST))).toEqual(pbft.signed(CHAIN_ID, STATUS_REQUEST));
  for (const message of [STATUS_REQUEST, wrap(PBFT, STATUS_REQUEST), { type: 'moved', height: 3 }])
    expect(decode(module.codec, encode(module.codec, message))).toEqual({ ok: true, value: message });
});

test.each(['pos', 'pow'])('%s runs by itself, as no vote replaces it', name => {
  expect(withHandover(engines.get(name)!)).toBe(engines.get(name));
});
