import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Overlay, STATE_KEY_BYTES_MAX } from '../../../../ledger/state/overlay.ts';
import { treeFrom, treeRoot, update } from '../../../../ledger/state/tree.ts';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { uint } from '../../../../ledger/types/codec.ts';

/** Values of a single byte. */
const short = uint(127);

const base = treeFrom([
  ['a', utf8('1')],
  ['b', utf8('2')],
]);

describe('an overlay', () => {
  test('reads its own writes, then the base', () => {
    const state = new Overlay(base);
    state.set('a', utf8('9'));
    state.set('b', null);
    expect([state.get('a'), state.get('b'), state.get('c')]).toEqual([utf8('9'), null, null]);
    expect(base.get('a')).toEqual(utf8('1'));
  });

  test('keeps the writes of released checkpoints, and neither reports nor rolls them back', () => {
    const state = new Overlay(base);
    for (const key of ['a', 'b', 'c']) state.set(key, utf8('kept'));
    state.releaseCheckpoints();
    const checkpoint = state.checkpoint();
    state.set('a', null);
    expect(state.keysSince(checkpoint)).toEqual(['a']);
    expect(state.wroteSince(checkpoint, key => key === 'b')).toBe(false);
    expect(state.changesSince(checkpoint).entries).toBe(1);
    state.rollback(checkpoint);
    expect([...state.writes()]).toEqual(['a', 'b', 'c'].map(key => [key, utf8('kept')]));
  });

  test('rolls back to a checkpoint, including deletions and first writes', () => {
    const state = new Overlay(base);
    state.set('a', utf8('kept'));
    const outer = state.checkpoint();
    state.set('a', null);
    state.set('c', utf8('3'));
    const inner = state.checkpoint();
    state.set('c', null);
    state.rollback(inner);
    expect(state.get('c')).toEqual(utf8('3'));
    state.rollback(outer);
    expect([state.get('a'), state.get('b'), state.get('c')]).toEqual([utf8('kept'), utf8('2'), null]);
    expect([...state.writes().keys()]).toEqual(['a']);
  });

  test('returns net writes only, and the data to undo them', () => {
    const state = new Overlay(base);
    state.set('a', utf8('1'));
    state.set('b', utf8('3'));
    state.set('c', utf8('4'));
    state.set('d', utf8('5'));
    state.set('d', null);
    expect([...state.writes()]).toEqual([
      ['b', utf8('3')],
      ['c', utf8('4')],
    ]);
    expect([...state.undoData()]).toEqual([
      ['b', utf8('2')],
      ['c', null],
    ]);
  });

  test('can be created on top of another overlay', () => {
    const block = new Overlay(base);
    block.set('a', utf8('8'));
    const transaction = new Overlay(block);
    transaction.set('b', utf8('7'));
    expect(transaction.get('a')).toEqual(utf8('8'));
    for (const [key, value] of transaction.writes()) block.set(key, value);
    expect([...block.writes().keys()]).toEqual(['a', 'b']);
  });
});

test('invalid values and keys that are too long are refused when they are written', () => {
  const state = new Overlay(base);
  expect(() => state.write(short, 'a', 128)).toThrow('integer out of range');
  expect(() => state.set('k'.repeat(STATE_KEY_BYTES_MAX + 1), utf8('1'))).toThrow('a state key of 1025 characters');
  state.set('k'.repeat(STATE_KEY_BYTES_MAX), utf8('1'));
  expect(state.writes().size).toBe(1);
});

type Action =
  | { type: 'set' | 'write' | 'writeLazily'; key: string; value: Bytes | null }
  | { type: 'read'; key: string }
  | { type: 'mark' }
  | { type: 'rollback' };

const key = fc.constantFrom('a', 'b', 'c', 'd');

const action: fc.Arbitrary<Action> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constantFrom('set' as const, 'write' as const, 'writeLazily' as const),
      key,
      value: fc.option(fc.uint8Array({ minLength: 1, maxLength: 1, max: 3 })),
    }),
  },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('read' as const), key }) },
  { weight: 1, arbitrary: fc.constant<Action>({ type: 'mark' }) },
  { weight: 1, arbitrary: fc.constant<Action>({ type: 'rollback' }) },
);

test('an overlay behaves like a Map with copies as checkpoints, and its undo data restores the base', async () => {
  await fc.assert(
    fc.property(fc.array(action, { maxLength: 60, size: 'max' }), actions => {
      const state = new Overlay(base);
      let model = new Map<string, Bytes | null>();
      const marks: { mark: number; model: Map<string, Bytes | null> }[] = [];
      for (const each of actions) {
        if ('value' in each) {
          if (each.type === 'set') state.set(each.key, each.value);
          else state[each.type](short, each.key, each.value?.[0] ?? null);
          model.set(each.key, each.value);
        } else if (each.type === 'read') {
          const bytes = model.has(each.key) ? model.get(each.key)! : base.get(each.key);
          expect(state.read(short, each.key)).toBe(bytes?.[0] ?? null);
        } else if (each.type === 'mark') marks.push({ mark: state.checkpoint(), model: new Map(model) });
        else {
          const last = marks.pop();
          if (last === undefined) continue;
          state.rollback(last.mark);
          model = last.model;
        }
      }
      for (const key of 'abcd') expect(state.get(key)).toEqual(model.has(key) ? model.get(key) : base.get(key));
      const after = update(base, state.writes());
      expect(treeRoot(update(base, model))).toBe(treeRoot(after));
      expect(treeRoot(update(after, state.undoData()))).toBe(treeRoot(base));
    }),
    { numRuns: 500, seed: 3 },
  );
});
