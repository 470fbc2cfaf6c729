import type { Fields, ModuleCli } from '../../../cli/module.ts';
import type { Decoded, KnownTransaction } from '../../../client/api.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { askAll, callsIn, type Question, valuesByName } from '../client/questions.ts';

const fieldsOf = (decoded: Decoded): Fields => ({
  name: decoded.name,
  signature: decoded.signature,
  arguments: valuesByName(decoded),
  text: decoded.text,
});

/** What `quorate tx get` shows of the calls in a transaction. Null if the node decodes none of them. */
async function explain(rpc: Rpc, known: KnownTransaction, isJson: boolean): Promise<Fields | null> {
  const calls = callsIn(known.transaction, known.receipt);
  const questions = calls.flatMap(({ input, revert, logs }) => [input ?? [], revert ?? [], logs].flat());
  const answers = await askAll(items => rpc.call('sources_decode', { items, consistency: 'local' }), questions);
  if (!answers.ok || answers.value.size === 0) return null;
  const answerTo = (question: Question | null): Decoded | undefined => answers.value.get(question);

  function shown(question: Question | null, role: string): Fields {
    const decoded = answerTo(question);
    if (isJson) return { [role]: decoded ? fieldsOf(decoded) : null };
    return question === null ? {} : { [role]: decoded?.text ?? 'not known: no published ABI describes it' };
  }

  function contractOf(question: Question | null): Fields {
    const contract = answerTo(question)?.contract ?? null;
    const address = question?.address ?? null;
    return isJson || contract === null ? { contract, address } : { contract: `${contract} ${address}` };
  }

  return {
    contractCalls: calls.map(({ input, revert, logs }) => ({
      ...contractOf(input),
      ...shown(input, 'call'),
      ...shown(revert, 'revert'),
      logs: logs.map(log => ({ ...contractOf(log), ...shown(log, 'event') })),
    })),
  };
}

export const sourcesCli: ModuleCli = {
  name: 'sources',
  commands: [
    { word: 'contract', after: 'contract send', load: async () => (await import('./publish.ts')).registerPublish },
    { word: 'contract', after: 'contract publish', load: async () => (await import('./verify.ts')).registerVerify },
  ],
  hints: {
    MAY_NOT_VOUCH:
      'use the account that has deployed it, or a manager of its member; ' +
      'for a contract of an Ethereum key, of a factory or of the genesis, use an administrator',
    ALREADY_PUBLISHED: 'the page of the contract shows what is published, and by whom',
  },
  explain,
};
