/** A ledger in memory. It executes blocks with the code of a node, and leaves out signatures, consensus and the disk. */

import { publicKeyOf, sha256 } from '#crypto';
import { operationOf } from '../../../client/transactions/transaction.ts';
import type { Rules } from '../../../ledger/admission.ts';
import type { BlockState } from '../../../ledger/block-state.ts';
import { identify } from '../../../ledger/crypto/ids.ts';
import { accountAddress, publicKeyText } from '../../../ledger/crypto/keys.ts';
import { BlockExecution } from '../../../ledger/execute.ts';
import { genesisBlock } from '../../../ledger/genesis/block.ts';
import { parseGenesis } from '../../../ledger/genesis/file.ts';
import { type Genesis, rulesOf } from '../../../ledger/genesis/genesis.ts';
import { moduleNameOf } from '../../../ledger/module/installed.ts';
import { fromJson, toJson } from '../../../ledger/module/json.ts';
import { ROLES } from '../../../ledger/module/operation.ts';
import { nextState } from '../../../ledger/next-state.ts';
import { READINESS_DECLARED, RULES_VERSION_MAX } from '../../../ledger/rules-version.ts';
import { kv } from '../../../ledger/system/kv/module.ts';
import { members } from '../../../ledger/system/members/module.ts';
import { tokens } from '../../../ledger/system/tokens/module.ts';
import { balanceOf } from '../../../ledger/system/tokens/token.ts';
import { declarationBody } from '../../../ledger/system/validators/declare-ready.ts';
import { validators } from '../../../ledger/system/validators/module.ts';
import { proposeModule } from '../../../ledger/system/validators/propose-module.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { EMPTY, utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { Hash, Height, Millis, PublicKey } from '../../../ledger/types/ids.ts';
import type { JsonValue } from '../../../ledger/types/json-value.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import { shapeOf } from '../../../ledger/types/shape.ts';
import {
  type Operation,
  SALT_BYTES,
  SIGNATURE_BYTES,
  type TransactionBody,
} from '../../../ledger/types/transaction.ts';
import { collections } from '../../collections/rules/module.ts';
import { supply } from '../../supply/rules/module.ts';
import { createTrial } from '../bundle/upgrade-trial.ts';
import type { Query } from '../client/definitions.ts';
import { upgradeUnsafe } from '../client/upgrade.ts';
import type { LoadedModule, QueryFailure } from '../realm/load.ts';

const MEMBERS = ['org0', 'org1', 'org2', 'org3'] as const;
export type TestMember = (typeof MEMBERS)[number];

const BLOCK_INTERVAL_MS = 1_000;

const keyOf = (name: string): PublicKey => publicKeyOf({ type: 'ed25519', secret: sha256(utf8(name)) });
const addressOf = (member: string): Address => accountAddress(1, [keyOf(member)]);

function testGenesis(rulesVersion: number): Genesis {
  const json = {
    chainId: 'test',
    genesisTime: '2030-01-01T00:00:00.000Z',
    rulesVersion,
    consensus: { engine: 'pbft', params: {} },
    validators: [{ name: 'node0', publicKey: publicKeyText(keyOf('validator')), power: 1, member: 'org0' }],
    nodes: [{ name: 'node0', nodeKey: publicKeyText(keyOf('node')), member: 'org0', role: 'validator' }],
    members: MEMBERS.map((id, i) => ({
      id,
      name: id,
      roles: ROLES,
      accounts: [{ threshold: 1, keys: [publicKeyText(keyOf(id))], roles: ROLES }],
      gs1Prefixes: [`952100${i}`],
    })),
    modules: {
      tokens: [
        {
          symbol: 'QRT',
          name: 'Test token',
          decimals: 2,
          admins: [addressOf('org0')],
          holders: MEMBERS.map(id => ({ address: addressOf(id), amount: '100000000' })),
        },
      ],
    },
  };
  return unwrap(parseGenesis(utf8(JSON.stringify(json))));
}

export interface TestReceipt extends Receipt {
  /** Of 250,000 that a transaction may have. */
  readonly weight: number;
  /** With MODULE_FAILED: the exception, and its line. */
  readonly failure: string | null;
}

/** It has the members `org0` to `org3`. Each has one account with all roles and 1,000,000.00 QRT. */
export class MemoryLedger {
  readonly #rules: Rules;
  readonly #installed = new Map<Hash, LoadedModule>();
  /** The keys that blocks have written: the state cannot list them. */
  readonly #keys = new Set<string>();
  #state: BlockState;
  #waitedMs = 0;

  constructor(rulesVersion: number = RULES_VERSION_MAX) {
    const genesis = testGenesis(rulesVersion);
    const rules = rulesOf(genesis, [members, validators, tokens, supply, kv, collections]);
    this.#rules = { ...rules, host: ({ hash }) => this.#installed.get(hash)! };
    this.#state = genesisBlock(genesis).state;
  }

  get height(): Height {
    return this.#state.header.height;
  }

  /** Of the last block. The next is a second later. */
  get time(): Millis {
    return this.#state.header.time + this.#waitedMs;
  }

  wait(ms: Millis): void {
    this.#waitedMs += ms;
  }

  address(member: TestMember): Address {
    return addressOf(member);
  }

  balance(address: Address, token = 'QRT'): bigint {
    return balanceOf(this.#state.tree, token, address);
  }

  /** Votes for a module, or for its next version. Throws UPGRADE_UNSAFE. */
  activate(module: LoadedModule): void {
    const { hash, declarations } = module;
    const running = this.#running(declarations.name);
    const trial = createTrial(declarations.name, module, running ?? null);
    const stored = [...this.#keys].filter(key => moduleNameOf(key) === declarations.name);
    const problems = stored.values().map(key => trial.problemOf(key, this.#state.tree.get(key)!));
    const problem = trial.problem ?? problems.find(each => each !== null);
    if (problem) throw upgradeUnsafe(declarations.name, problem);
    this.#installed.set(hash, module);
    this.send('org0', operationOf(proposeModule, { name: declarations.name, hash, from: 0 }));
    if (this.#state.rulesVersion < READINESS_DECLARED) return;
    const key = keyOf('validator');
    const payload = { validator: key, subject: `${declarations.name} ${hash}`, height: this.height };
    this.#record(declarationBody(this.#rules.chainId, this.time + BLOCK_INTERVAL_MS, payload), key);
  }

  /** Records a transaction in a block of its own. Throws if no block could have it, as a node would refuse it. */
  send(member: TestMember, ...operations: readonly Operation[]): TestReceipt {
    const body = {
      chainId: this.#rules.chainId,
      sender: addressOf(member),
      validUntil: this.time + BLOCK_INTERVAL_MS,
      salt: new Uint8Array(SALT_BYTES),
      after: null,
      operations,
    };
    return this.#record(body, keyOf(member));
  }

  #record(body: TransactionBody, key: PublicKey): TestReceipt {
    const time = body.validUntil;
    const transaction = identify({ body, signatures: [{ key, signature: new Uint8Array(SIGNATURE_BYTES) }] });
    const execution = new BlockExecution(this.#rules, this.#state, time);
    const receipt = execution.applyTransaction(transaction);
    if (!receipt.ok) {
      const { code, concerns } = receipt.error;
      throw new FaultError({
        code,
        message: `no node would admit this transaction: ${concerns}`,
        hint: 'see docs/reference/errors.md',
      });
    }
    const { weight } = execution.lastWork();
    const executed = execution.finish();
    this.#state = nextState(this.#rules, this.#state, executed, { time, proposer: keyOf('validator'), seal: EMPTY });
    for (const [changed, value] of executed.changes)
      if (value === null) this.#keys.delete(changed);
      else this.#keys.add(changed);
    this.#waitedMs = 0;
    return { ...receipt.value, weight, failure: (executed.failures[0]?.error as Error | undefined)?.message ?? null };
  }

  /** Throws if the query fails. */
  query<P, R>({ name, params, result }: Query<P, R>, given: NoInfer<P>): R {
    const answer = this.queryJson(name, toJson(shapeOf(params), given));
    if (!answer.ok) throw new FaultError({ ...answer.error, hint: 'correct the query, or its parameters' });
    return fromJson(shapeOf(result), answer.value) as R;
  }

  queryJson(name: string, params: JsonValue): Result<JsonValue, QueryFailure> {
    const module = this.#running(moduleNameOf(name));
    if (!module?.declarations.queries.some(query => query.name === name))
      throw new FaultError({
        code: 'NOT_FOUND',
        message: `there is no query ${name}`,
        hint: 'add it to `queries` of its module',
      });
    const { chainId } = this.#rules;
    return module.query({ chainId, state: this.#state.tree, time: this.time, height: this.height }, name, params);
  }

  #running(name: string): LoadedModule | undefined {
    const version = this.#state.voted.modules.find(each => each.name === name);
    return version && this.#installed.get(version.hash);
  }
}
