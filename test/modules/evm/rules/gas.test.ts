import { describe, expect, it } from 'vitest';
import { CODE_BYTES_LIMIT, GAS_LIMIT } from '../../../../ledger/system/validators/parameters.ts';
import { proposeParameters } from '../../../../ledger/system/validators/propose-parameters.ts';
import { vote } from '../../../../ledger/system/validators/vote.ts';
import { summaries } from '../../../../modules/evm/rules/headers.ts';
import { nonceOf } from '../../../../modules/evm/rules/state.ts';
import { alice, manager, op } from '../../../unit/ledger/fixtures.ts';
import { allowing, calling, createEvmLedger, SIGNER } from './harness.ts';

function withMostGas() {
  const ledger = createEvmLedger();
  ledger.send(alice, allowing(SIGNER));
  const values = [
    { name: 'contracts.codeBytesMax', value: CODE_BYTES_LIMIT },
    { name: 'contracts.gasMax', value: GAS_LIMIT },
  ];
  const proposal = ledger.send(manager, op(proposeParameters, { values, from: 0 })).receipt.transaction;
  ledger.send(alice, op(vote, { proposal }));
  return ledger;
}

// return(0, 131072)
const LARGEST_CODE = '0x620200005ff3';

describe('more gas by vote', () => {
  it('deploys the largest code, for accounts and for Ethereum keys', async () => {
    const ledger = withMostGas();
    expect(ledger.send(alice, calling(null, LARGEST_CODE)).run.gasUsed).toBeGreaterThan(2 ** 24);
    expect(ledger.block(await ledger.envelope({ data: LARGEST_CODE })).run.outcome).toBe('halted');
    const asksForAll = await ledger.envelope({ data: LARGEST_CODE, nonce: 1, gas: 2n ** 60n });
    expect(ledger.block(asksForAll).run.outcome).toBe('success');
  });

  it('shows in the gas limit of blocks from the next one on', () => {
    const ledger = withMostGas();
    expect(summaries.get(ledger.state.tree)!.gasMax).toBe(2 ** 24);
    // mstore(0, gaslimit()) log0(0, 32)
    const { run } = ledger.send(alice, calling(null, '0x455f5260205fa0'));
    expect(BigInt(run.logs[0]!.data)).toBe(110_000_000n);
    expect(summaries.get(ledger.state.tree)!.gasMax).toBe(GAS_LIMIT);
  });

  it('leaves room in a transaction for all the logs that it may emit, so that the nonce is used', async () => {
    const ledger = withMostGas();
    const logging = (count: number, nonce: number) =>
      ledger.envelope({ data: `0x61${count.toString(16)}5b5f5fa06001900380600357`, gas: BigInt(GAS_LIMIT), nonce });
    expect(ledger.block(await logging(14_900, 0)).run.logs).toHaveLength(14_900);
    expect(ledger.block(await logging(15_000, 1))).toMatchObject({ verdict: 'ok', run: { outcome: 'halted' } });
    expect(nonceOf(ledger.state.tree, SIGNER)).toBe(2n);
  });
});
