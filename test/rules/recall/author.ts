import { genesis as genesisCodec } from '../../../ledger/genesis/genesis.ts';
import { type Bytes, toHex } from '../../../ledger/types/bytes.ts';
import { encode } from '../../../ledger/types/codec.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import { encodeTransaction, type Operation } from '../../../ledger/types/transaction.ts';
import { INDEXED_KEYS_MAX, indexSupply } from '../../../modules/evm/rules/index-supply.ts';
import { capture, captureOrFlag } from '../../../modules/supply/rules/capture.ts';
import { LISTED_PREFIXES } from '../../../modules/supply/rules/key-lists.ts';
import {
  account,
  alice,
  op,
  readGenesis,
  type TestAccount,
  testAccount,
  transaction,
} from '../../unit/ledger/fixtures.ts';
import { type Ledger, startLedger } from '../step.ts';
import { afterBlock, ask, type History, type HistoryStep, upgraded } from './history.ts';

/** Of org0, which owns the prefix 4012345, and of org1. Unlike Alice and Bob, they are no administrators. */
export const maker = testAccount(1, 20);
export const trader = testAccount(1, 21);

/** Writes a history, on a ledger of its own. */
export class Author {
  readonly history: History;
  readonly #steps: HistoryStep[] = [];
  readonly #keys = new Set<string>();
  #ledger: Ledger;

  constructor(name: string, rulesVersion: number) {
    const genesis = readGenesis(json => {
      json.rulesVersion = rulesVersion;
      json.members[0]!.accounts.push(account(maker, 'submit', 'commission'));
      json.members[1]!.accounts.push(account(trader, 'submit', 'commission'));
    });
    this.history = { name, genesis: toHex(encode(genesisCodec, genesis)), rulesVersion, steps: this.#steps };
    this.#ledger = startLedger(this.history);
  }

  send(by: TestAccount, operation: Operation): { readonly id: TransactionId; readonly result: string } {
    const sent = transaction(by, [operation], { salt: this.#steps.length });
    const { ledger, block, keys } = afterBlock(this.#ledger, toHex(encodeTransaction(sent)));
    this.#ledger = ledger;
    this.#steps.push(block);
    for (const key of keys) this.#keys.add(key);
    return { id: sent.id, result: block.result };
  }

  /** An event that conflicts with the ledger is flagged, where the rules can do that. */
  attempt(by: TestAccount, event: Bytes): string {
    const operation = this.#ledger.state.rulesVersion < 6 ? capture : captureOrFlag;
    return this.send(by, op(operation, { type: 'event', event, ignoreFields: [] })).result;
  }

  /** Like {@link attempt}, but throws if an event is refused. */
  record(by: TestAccount, ...events: readonly Bytes[]): void {
    for (const event of events) {
      const result = this.attempt(by, event);
      if (result !== 'ok') throw new Error(`${this.history.name}: ${result} for ${new TextDecoder().decode(event)}`);
    }
  }

  upgrade(rulesVersion: number): void {
    this.#ledger = upgraded(this.#ledger, rulesVersion);
    this.#steps.push({ rulesVersion });
  }

  /** Lists the keys that were written before version 7. */
  index(): void {
    const keys = [...this.#keys].filter(key => LISTED_PREFIXES.some(prefix => key.startsWith(prefix)));
    while (keys.length > 0)
      this.send(alice, op(indexSupply, { keys: keys.splice(0, INDEXED_KEYS_MAX), isLast: false }));
    this.send(alice, op(indexSupply, { keys: [], isLast: true }));
  }

  /** By default it asks about all recalls, and about those of org1, which makes most searches run to their end. */
  ask(ids: readonly string[], members: readonly (string | null)[] = [null, 'org1']): void {
    for (const id of ids) for (const member of members) this.#steps.push(ask(this.#ledger, id, member));
  }
}
