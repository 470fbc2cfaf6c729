import { describe, expect, it } from 'vitest';
import { checkForm } from '../../../ledger/admission.ts';
import { burn } from '../../../ledger/system/tokens/burn.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import { bob, clerk, createTestLedger, op, transaction } from './fixtures.ts';

const { rules, chain } = createTestLedger();
const pay = (amount: bigint) => op(transfer, { token: 'QRT', to: bob.address, amount });

describe('checkForm', () => {
  it('returns the payloads, unless the network allows fewer operations', () => {
    const each = transaction(clerk, [pay(1n), pay(2n)]);
    const narrow = { ...rules, limits: { ...rules.limits, operationsMax: 1 } };
    expect(checkForm(rules, chain.final, each)).toMatchObject({
      ok: true,
      value: [{ payload: { amount: 1n } }, { payload: { amount: 2n } }],
    });
    expect(checkForm(narrow, chain.final, each)).toMatchObject({ error: { code: 'TOO_MANY_OPERATIONS' } });
  });

  it('decodes a modified copy, not its original', () => {
    const each = transaction(clerk, [pay(1n)]);
    checkForm(rules, chain.final, each);
    const changed = { ...each, body: { ...each.body, operations: [pay(7n)] } };
    expect(checkForm(rules, chain.final, changed)).toMatchObject({ value: [{ payload: { amount: 7n } }] });
    const stolen = { ...each, body: { ...each.body, operations: [{ ...pay(1n), kind: burn.kind }] } };
    expect(checkForm(rules, chain.final, stolen)).toMatchObject({ error: { code: 'MALFORMED_PAYLOAD' } });
  });
});
