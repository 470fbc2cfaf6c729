/**
 * Lets a network continue that has lost its quorum for good. From the files of the node with the most blocks it builds
 * a succession: a block that leaves the network to the remaining validators. The block is written only to genesis.json,
 * and a node applies it when it starts with that file.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { decodeText } from '../../client/text/decode-text.ts';
import { engines } from '../../consensus/registry.ts';
import type { Chain } from '../../ledger/chain.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { executeBlock } from '../../ledger/execute.ts';
import { nextState } from '../../ledger/next-state.ts';
import { activeSet, type RegisteredValidator } from '../../ledger/system/validators/active-set.ts';
import { succeed } from '../../ledger/system/validators/succeed.ts';
import { block as blockCodec, type IdentifiedBlock } from '../../ledger/types/block.ts';
import { toHex } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { BlockId, ChainId, Height, Millis } from '../../ledger/types/ids.ts';
import type { Succession } from '../../ledger/types/succession.ts';
import { runToCompletion } from '../../ledger/types/support/coroutine.ts';
import type { IdentifiedTransaction, Operation } from '../../ledger/types/transaction.ts';
import { loadHome } from '../home/home.ts';
import { loadImportedState } from '../home/imported-state.ts';
import { replaceFile } from '../home/replace-file.ts';
import { STALL_HEARTBEATS } from '../limits.ts';
import type { NodeModules } from '../rpc/module-api.ts';
import { conflictingSuccessions, resumeChain } from '../state/resume.ts';
import type { Store } from '../storage/store.ts';
import { withStore } from './stopped-node.ts';

export interface SuccessionOptions {
  readonly modules: NodeModules;
  /** The home of the node with the most blocks. It must be stopped. */
  readonly home: string;
  /** The validators that continue, by name or by key as `quorate validators list` shows it. */
  readonly keep: readonly string[];
  /** All others, in the same form. Naming them confirms that their keys are gone for good. */
  readonly lost: readonly string[];
  /** Signs a transaction with `operation`, for an account with the role `validate`. */
  sign(chainId: ChainId, validUntil: Millis, operation: Operation): IdentifiedTransaction;
}

export interface MadeSuccession {
  readonly height: Height;
  readonly block: BlockId;
  readonly successors: readonly RegisteredValidator[];
  readonly leftOut: readonly RegisteredValidator[];
  /** The path of the genesis.json that now contains the succession. */
  readonly genesis: string;
  /** The successions that were in the file and that this one replaces, because the node had not applied them. */
  readonly replaced: readonly BlockId[];
}

/**
 * Creates a succession above the last final block of a stopped node. Throws the faults of opening its home and its
 * store, SUCCESSION_ENGINE, NETWORK_RUNS, UNKNOWN_VALIDATOR, OWN_VALIDATOR_LEFT_OUT, the code with which the ledger
 * refuses the transaction, and LOST_NOT_NAMED.
 */
export async function makeSuccession({
  home: path,
  modules,
  keep,
  lost,
  sign,
}: SuccessionOptions): Promise<MadeSuccession> {
  const home = loadHome(path, process.env);
  const { engine } = home.genesis.consensus;
  if (engines.get(engine)!.spec.certificate === null)
    throw new FaultError({
      code: 'SUCCESSION_ENGINE',
      message: `under ${engine} there is no quorum that could be lost`,
      hint: 'start the nodes that are left: they continue by themselves',
    });
  return withStore(home, modules, async (store, cache, rules) => {
    // Drops successions that conflict with this ledger: they were made on a node with fewer blocks, and have to be made
    // again.
    const conflicting = conflictingSuccessions(home.genesis, store);
    const successions = home.genesis.successions.filter(succession => !conflicting.includes(succession));
    const loadImported = () => loadImportedState(home.path, home.genesis);
    const chain = await resumeChain({ ...home.genesis, successions }, rules, store, cache, () => {}, loadImported);
    const { validators } = activeSet.get(chain.final.tree)!;
    const time = Math.max(Date.now(), chain.final.header.time + 1);
    checkAge(chain, time);
    const successors = selectValidators(validators, keep);
    const own = validators.find(validator => validator.key === home.validator?.self);
    if (own && !successors.includes(own)) throw leavesOwnValidatorOut(own.name);
    const leftOut = validators.filter(validator => !successors.includes(validator));
    const named = selectValidators(validators, lost);
    const block = build(chain, successors, time, sign);
    // After the refusals of the ledger: if there is a quorum, nobody has to be lost.
    if (named.length !== leftOut.length || named.some(validator => !leftOut.includes(validator)))
      throw lostNotNamed(leftOut);
    const genesis = join(home.path, 'genesis.json');
    const replaced = writeToGenesis(genesis, block, successors, store);
    return { height: block.header.height, block: block.id, successors, leftOut, genesis, replaced };
  });
}

/**
 * Throws NETWORK_RUNS if the last block is too recent. If the network still runs, a succession would cut this node off
 * from it.
 */
function checkAge({ rules, final }: Chain, now: Millis): void {
  const { header } = final;
  const age = now - header.time;
  const leastMs = STALL_HEARTBEATS * configAfter(rules, final).consensus.heartbeatMs;
  if (age >= leastMs) return;
  throw new FaultError({
    code: 'NETWORK_RUNS',
    message: `block ${header.height} was made ${Math.ceil(age / 1000)} s ago: the network may still decide`,
    hint:
      'see quorate node status of those that run; if they make no more blocks, try again in ' +
      `${Math.ceil((leastMs - age) / 1000)} s`,
  });
}

/**
 * The operator has probably named the lost validators instead of the remaining ones. A node that started with such a
 * succession could not go back, and only the lost validators could decide the next blocks.
 */
const leavesOwnValidatorOut = (name: string): FaultError =>
  new FaultError({
    code: 'OWN_VALIDATOR_LEFT_OUT',
    message: `the network would continue without ${name}, the validator of this home`,
    hint: '--keep names the validators that continue, not those that are lost',
  });

/**
 * A validator that is merely offline would be removed for good, and both halves of a partitioned network could do that
 * to each other.
 */
const lostNotNamed = (leftOut: readonly RegisteredValidator[]): FaultError =>
  new FaultError({
    code: 'LOST_NOT_NAMED',
    message:
      `this removes ${leftOut.map(validator => `${validator.name} of ${validator.member}`).join(', ')} for good, and ` +
      '--lost does not name exactly these',
    hint:
      'if any of their keys still exists, bring that validator back instead: together they could continue ' +
      'as a second network; if all are gone for good, add --lost ' +
      `${leftOut.map(validator => validator.name).join(',')}`,
  });

function selectValidators(
  validators: readonly RegisteredValidator[],
  keep: readonly string[],
): readonly RegisteredValidator[] {
  const matches = (each: RegisteredValidator, text: string) => each.name === text || publicKeyText(each.key) === text;
  for (const text of keep) {
    const found = validators.filter(validator => matches(validator, text));
    if (found.length === 1) continue;
    const [message, known] =
      found.length === 0
        ? [`${text} is no validator`, validators.map(validator => validator.name)]
        : [`${found.length} validators are called ${text}`, found.map(validator => publicKeyText(validator.key))];
    throw new FaultError({ code: 'UNKNOWN_VALIDATOR', message, hint: `name some of ${known.join(', ')}` });
  }
  return validators.filter(validator => keep.some(text => matches(validator, text)));
}

const HINTS: Readonly<Record<string, string>> = {
  QUORUM_LEFT: 'they are enough to vote the others out: start their nodes, and see quorate validators propose remove',
  WRONG_KEYS: 'give --wallet as many wallets as the account needs keys, each with one of them, and its own first',
};

function build(
  chain: Chain,
  successors: readonly RegisteredValidator[],
  time: Millis,
  sign: SuccessionOptions['sign'],
): IdentifiedBlock {
  const { chainId, limits } = chain.rules;
  const payload = encode(succeed.schema, { keep: successors.map(successor => successor.key) });
  const transactions = [sign(chainId, time + limits.windowMs, { kind: succeed.kind, payload })];
  const executed = runToCompletion(executeBlock(chain.rules, chain.final, { time, transactions, successors }));
  const code = executed.ok ? executed.value.receipts[0]!.code : executed.error.code;
  if (!executed.ok || code !== '')
    throw new FaultError({
      code,
      message: 'the network cannot be left to these validators',
      hint: HINTS[code] ?? 'sign with an account that has the role validate',
    });
  // The engine reads its own data from the seal, so the new block carries that of its parent.
  const proposed = { time, proposer: successors[0]!.key, seal: chain.final.header.seal };
  const { id, header } = nextState(chain.rules, chain.final, executed.value, proposed);
  return { id, header, transactions };
}

/**
 * Adds the succession to the genesis file. Earlier ones stay only if this node's ledger has applied them. Returns the
 * others.
 */
function writeToGenesis(
  path: string,
  block: IdentifiedBlock,
  successors: readonly RegisteredValidator[],
  store: Store,
): readonly BlockId[] {
  const { height } = block.header;
  const file = JSON.parse(decodeText(readFileSync(path)));
  const all: readonly Succession[] = file.successions ?? [];
  const earlier = all.filter(succession => store.header(succession.height)?.id === succession.block);
  const validators = successors.map(({ name, key }) => ({ name, publicKey: publicKeyText(key) }));
  const succession = { height, block: block.id, validators, encoded: toHex(encode(blockCodec, block)) };
  file.successions = [...earlier, succession];
  replaceFile(path, `${JSON.stringify(file, null, 2)}\n`);
  return all.filter(succession => !earlier.includes(succession)).map(succession => succession.block);
}
