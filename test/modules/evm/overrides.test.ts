import { expect, it } from 'vitest';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { overridden } from '../../../modules/evm/api/overrides.ts';
import { LEDGER_ADDRESS, tokenAddressOf } from '../../../modules/evm/rules/addresses.ts';
import { tokenAddresses, tokensByAddress } from '../../../modules/evm/rules/state.ts';
import { createTestLedger } from '../../unit/ledger/fixtures.ts';

it('refuses to override the code of a token, also at the address of the ERC-20 that it has replaced', () => {
  const [moved, other] = [`0x${'ab'.repeat(20)}`, `0x${'cd'.repeat(20)}`] as const;
  const state = new Overlay(createTestLedger().start.tree);
  tokenAddresses.set(state, moved, 'COIN');
  tokensByAddress.set(state, 'COIN', moved);
  const isTaken = at => overridden(state, { [at]: { code: '0x00' } }).ok;
  expect([moved, tokenAddressOf('QRT'), LEDGER_ADDRESS, other].map(isTaken)).toEqual([false, false, false, true]);
});
