/** The declarations that the nodes of validators send by themselves. */
import type { Rules } from '../../../ledger/admission.ts';
import type { BlockState } from '../../../ledger/block-state.ts';
import { configAfter } from '../../../ledger/chain-config.ts';
import { identify } from '../../../ledger/crypto/ids.ts';
import { READINESS_DECLARED } from '../../../ledger/rules-version.ts';
import { declarationBody } from '../../../ledger/system/validators/declare-ready.ts';
import { type Awaited, awaitedIn, lacksDeclaration } from '../../../ledger/system/validators/readiness.ts';
import type { Millis, NodeId } from '../../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../../ledger/types/transaction.ts';
import { applyTransactions } from './fixtures.ts';

export const awaitedAfter = (rules: Rules, state: BlockState): Awaited[] =>
  state.rulesVersion < READINESS_DECLARED
    ? []
    : awaitedIn(state.tree, configAfter(rules, state).engine, state.header.time + 1);

/** It has a signature of zeros. */
export function declaration({ header }: BlockState, key: NodeId, subject: string): IdentifiedTransaction {
  const body = declarationBody(header.chainId, header.time + 60_000, {
    validator: key,
    subject,
    height: header.height,
  });
  return identify({ body, signatures: [{ key, signature: new Uint8Array(64) }] });
}

/** What the validators that are ready would send after a block. They are for the first change that waits. */
export const declarationsAfter = (
  rules: Rules,
  state: BlockState,
  isReady: (key: NodeId) => boolean = () => true,
): IdentifiedTransaction[] =>
  awaitedAfter(rules, state)
    .slice(0, 1)
    .flatMap(awaited =>
      awaited.validators
        .filter(({ key }) => isReady(key) && lacksDeclaration(awaited, key, state.header.height))
        .map(({ key }) => declaration(state, key, awaited.subject)),
    );

/** Like `applyTransactions`, and then as many blocks as it takes for all validators to declare what is due. */
export function applyAndDeclare(
  rules: Rules,
  parent: BlockState,
  transactions: readonly IdentifiedTransaction[],
  time?: Millis,
): ReturnType<typeof applyTransactions> {
  const applied = applyTransactions(rules, parent, transactions, time);
  const declarations = declarationsAfter(rules, applied.state);
  if (declarations.length === 0) return applied;
  return {
    ...applied,
    state: applyAndDeclare(rules, applied.state, declarations, applied.state.header.time + 1).state,
  };
}
