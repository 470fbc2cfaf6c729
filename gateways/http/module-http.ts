/** What a module gives the HTTP gateway: its routes, and its part in transactions. app/http.ts lists these. */
import type * as v from 'valibot';
import type { Nodes } from '../../cli/ledger/nodes.ts';
import type { FinalReceipt, ModuleDeclarations, TransactionJson } from '../../client/api.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import type { Signatory } from '../../client/wallet/signing-key.ts';
import type { LedgerModule } from '../../ledger/module/module.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import type { Scope } from '../../server/auth/scopes.ts';
import type { Ledger } from './ledger.ts';
import type { Route } from './server/route.ts';
import type { CheckLeaf, Payloads } from './transactions/payload.ts';

export interface ModuleHttp {
  routes?(gateway: Gateway): readonly Route[];
  /** What the OpenAPI document says about the tags of its routes. */
  readonly tags?: Readonly<Record<string, string>>;
  /** The kinds that its routes name, for scopes. */
  readonly kinds?: readonly string[];
  readonly translator?: Translator;
  /** Sees the payloads of all modules. */
  readonly checkLeaf?: CheckLeaf;
  /** Says why the ledger has refused a transaction, if the module knows more than the receipt. */
  explainRefusal?(rpc: Rpc, transaction: TransactionJson, receipt: FinalReceipt): Promise<string | undefined>;
  /** What the network has besides this release, as far as a caller with these scopes may see it in the document. */
  declared?(ledger: Ledger, scopes: readonly Scope[]): Promise<readonly Declared[]>;
}

export interface Gateway {
  readonly rules: readonly LedgerModule[];
  readonly nodes: Nodes;
  readonly wallet: Signatory;
  readonly ledger: Ledger;
  readonly payloads: Payloads;
}

interface Declared {
  /** Changes whenever `declarations` do. */
  readonly id: string;
  readonly declarations: ModuleDeclarations;
}

/**
 * Serves kinds of operations that the rules of this release cannot encode, because that needs the state of the ledger.
 * `pointer` is the place of the operation in the body.
 */
export interface Translator {
  /** Those that are the same on every network, for scopes and hints. */
  readonly kinds: readonly string[];
  takes(kind: string): boolean;
  /** Tells a request from others. It must not depend on the state, which can change between retries. */
  fingerprint(payload: unknown, pointer: string): Bytes;
  /** Is called once for a request whose key has no outcome. `kinds` are those that a typing error may mean. */
  begin(gateway: Gateway, kinds: readonly string[]): Translate;
  /** For the OpenAPI document. */
  describe(gateway: Gateway, declared: readonly ModuleDeclarations[]): readonly DescribedKind[];
}

export type Translate = (kind: string, payload: unknown, pointer: string) => Promise<Translation>;

interface Translation {
  readonly operation: Operation;
  /** What it needs besides. These go before all operations of the caller. */
  readonly preparations?: readonly Operation[];
}

export interface DescribedKind {
  readonly kind: string;
  readonly payload: v.GenericSchema;
  /** Throws a problem if the gateway would refuse this payload. */
  check(example: unknown): unknown;
}
