import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkLinearizable } from '../linearizability/check.ts';
import type { Operation } from '../linearizability/history.ts';
import { type RegisterInput, type RegisterOutput, registers } from '../linearizability/models.ts';
import { hasSharedVectors, SHARED_FOLDER, VECTORS } from '../support/shared-vectors.ts';

/** An operation in the file of histories. */
interface RecordedOperation {
  readonly process: number;
  readonly f: 'read' | 'write' | 'cas';
  readonly call: number;
  readonly return: number | null;
  readonly outcome: 'ok' | 'fail' | 'unknown';
  readonly arg?: unknown;
  readonly value?: number | null;
}

function inputOf({ f, arg }: RecordedOperation): RegisterInput {
  if (f === 'read') return { type: 'read', key: 'x' };
  if (f === 'write') return { type: 'write', key: 'x', value: arg as number };
  const [from, to] = arg as [number, number];
  return { type: 'cas', key: 'x', from, to };
}

function operationOf(recorded: RecordedOperation): Operation<RegisterInput, RegisterOutput> {
  const { process, call, f, outcome, value } = recorded;
  const output = f === 'read' ? value! : f === 'cas' ? outcome === 'ok' : null;
  const done = outcome === 'unknown' ? null : { at: recorded.return!, output };
  return { process, input: inputOf(recorded), call, done };
}

describe("histories of etcd, recorded by Jepsen, with porcupine's verdicts", VECTORS, () => {
  interface File {
    readonly histories: readonly {
      readonly name: string;
      readonly linearizable: boolean;
      readonly ops: RecordedOperation[];
    }[];
  }
  const file = join(SHARED_FOLDER, 'vectors/linearizability/register-histories.json');
  const { histories } = hasSharedVectors ? (JSON.parse(readFileSync(file, 'utf8')) as File) : { histories: [] };

  it('are complete', () => {
    expect(histories.length).toBe(60);
    expect(histories.filter(each => each.linearizable).length).toBe(13);
  });

  it.each(histories)('$name is linearizable: $linearizable', ({ linearizable, ops }) => {
    expect(checkLinearizable(registers, ops.map(operationOf)).linearizable).toBe(linearizable);
  });
});
