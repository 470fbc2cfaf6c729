import { ledgerModule } from '../../../ledger/module/module.ts';
import { aliases } from '../../../ledger/system/members/alias.ts';
import { supplyIndexed } from '../../supply/rules/recall/recall-verdict.ts';
import { allow, revoke } from './allow.ts';
import { openBlock } from './block.ts';
import { call, callWithValue } from './call.ts';
import { blockHashes, summaries } from './headers.ts';
import { indexSupply } from './index-supply.ts';
import { link, linkHeights } from './link.ts';
import { allowances } from './native/token.ts';
import { codes, evmAccounts, senders, slots, tokenAddresses, tokensByAddress } from './state.ts';
import { transact } from './transact.ts';

/** Smart contracts for the Ethereum Virtual Machine. */
export const evm = ledgerModule({
  name: 'evm',
  uses: ['members', 'validators', 'tokens', 'supply', 'collections'],
  operations: [allow, revoke, link, call, callWithValue, transact, indexSupply],
  openBlock,
  state: {
    'evm/account/<address>': {
      entry: evmAccounts,
      text: 'The nonce of an address, and the Keccak-256 hash of its code.',
    },
    'evm/code/<hash>': { entry: codes, text: 'The code of contracts.' },
    'evm/slot/<address>/<slot>': { entry: slots, text: 'A slot of a contract’s storage, unless it is 0.' },
    'evm/sender/<address>': { entry: senders, text: 'A member has allowed the address.' },
    'evm/alias/<address>': {
      entry: aliases,
      text: 'The account with keys that the address stands for.',
    },
    'evm/linkedAt/<address>': {
      entry: linkHeights,
      text: 'The block that has set the alias. Absent if that was genesis, or under version 6.',
    },
    'evm/block': { entry: summaries, text: 'What the Ethereum header of the last block needs besides the ledger’s.' },
    'evm/blockHash/<position>': {
      entry: blockHashes,
      text: 'The Ethereum hash of one of the 256 blocks before the last, at its height modulo 256.',
    },
    'evm/allowance/<token>/<owner>/<spender>': {
      entry: allowances,
      text: 'An ERC-20 allowance, unless it is 0, with the hash of the keys that its owner had.',
    },
    'evm/tokenAddress/<token>': {
      entry: tokenAddresses,
      text: 'The address of the ERC-20 contract that a token has replaced at genesis.',
    },
    'evm/tokenAt/<address>': { entry: tokensByAddress, text: 'The token that has replaced the contract.' },
    'evm/supplyIndexed': { entry: supplyIndexed, text: 'An administrator has sent the last `evm.indexSupply`.' },
  },
  events: {
    'evm.allowed': { address: 'text', account: 'address', member: 'member', mayDeploy: 'text' },
    'evm.revoked': { address: 'text', account: 'address' },
    'evm.linked': { account: 'address', address: 'text' },
    'evm.executed': {
      hash: 'text',
      from: 'text',
      to: 'text',
      created: 'text',
      outcome: 'text',
      gasUsed: 'number',
      output: 'text',
    },
    'evm.logged': { address: 'text', topics: 'text', data: 'text' },
    'evm.continued': { data: 'text' },
    'evm.returned': {},
  },
  refusals: {
    ADDRESS_TAKEN: { text: 'the address belongs to another member', concerns: 'that member' },
    ADDRESS_NOT_ALLOWED: { text: 'no member has allowed the address', concerns: 'the address in the payload' },
    MAY_NOT_DEPLOY: { text: 'the account may not deploy contracts', concerns: 'the address of the sender in the EVM' },
    UNKNOWN_CONTRACT: { text: 'there is no contract at the address', concerns: 'the address in the payload' },
    REVERTED: { text: 'the contract has reverted', concerns: 'the first 500 bytes that it returned, in hex' },
    HALTED: {
      text: 'the contract has run out of gas, or into an invalid instruction',
      concerns: 'the reason; in version 6 nothing',
    },
  },
});
