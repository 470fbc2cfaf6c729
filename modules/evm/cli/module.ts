import type { ModuleCli } from '../../../cli/module.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { Hex } from '../rules/port.ts';
import { importAtCreation } from './import/command.ts';
import type { FindAbi } from './invocation.ts';
import { provableSlot, recordedIdOf, verifyRun } from './proof.ts';

export const evmCli = (findAbi?: FindAbi): ModuleCli => ({
  name: 'evm',
  commands: [
    {
      word: 'contract',
      after: 'token',
      async load() {
        const { registerContract } = await import('./contract.ts');
        return program => registerContract(program, findAbi);
      },
    },
    { word: 'evm', after: 'contract', load: async () => (await import('./evm.ts')).registerEvm },
  ],
  hints: {
    ADDRESS_TAKEN: 'that member must first run quorate evm revoke',
    ADDRESS_NOT_ALLOWED: 'see quorate evm show ADDRESS',
    MAY_NOT_DEPLOY: 'a manager of its member runs quorate evm allow WALLET --member MEMBER --deploy',
    UNKNOWN_CONTRACT: 'check the address with quorate evm show',
    REVERTED: 'nothing was changed',
    HALTED: 'nothing was changed; if it has run out of gas, look for an endless loop, or split the work',
    'evm.call TOO_MUCH_WORK': 'look for an endless loop, or split the work among several transactions',
  },
  reasons: {
    async REVERTED({ concerns }) {
      const { revertText } = await import('./abi.ts');
      return `the contract has reverted with ${revertText([], concerns as Hex)}`;
    },
  },
  async transactionOf(rpc, hash) {
    if (!/^0x[\da-f]{64}$/i.test(hash)) return null;
    const receipt = unwrap(await rpc.call('eth_getTransactionReceipt', { hash: hash.toLowerCase() as Hex }));
    if (receipt !== null) return recordedIdOf(receipt);
    throw new FaultError({
      code: 'NOT_FOUND',
      message: `no Ethereum transaction in the blocks that this node keeps has the hash ${hash}`,
      hint: 'ask again once it is in a block; for an old one, ask a node that keeps all blocks',
    });
  },
  addressFault: text =>
    /^0x[\da-f]{40}$/i.test(text)
      ? { message: `${text} is an Ethereum address`, hint: `give the account that quorate evm show ${text} prints` }
      : null,
  showField: (_kind, _name, text) => (text.startsWith('0x') ? text : null),
  provable: [provableSlot],
  verify: verifyRun,
  genesis: importAtCreation,
});
