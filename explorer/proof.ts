/** Proofs: parts of the ledger as files that can be checked without access to a node. */

import type { ChainStatus } from '../client/api.ts';
import { CERTIFICATE_RULES } from '../ledger/types/certificate.ts';
import { type Fault, ok, type Result } from '../ledger/types/errors.ts';
import { section } from './components.ts';
import { type Html, html, type Part } from './html.ts';
import { link, transactionUrl } from './links.ts';
import { fileName, type PageResponse } from './page-handler.ts';

/** Whether others can verify what the engine of this network has signed or mined. */
export const isProvable = ({ engine, finalityDepth }: ChainStatus): boolean =>
  CERTIFICATE_RULES.has(engine) || finalityDepth > 0;

export const proofName = (kind: string, subject: string): string => `${fileName(kind, subject)}.proof`;

/** A proof bundle as a file for `quorate verify`. */
export const proofFile = (
  name: string,
  found: Result<{ readonly bundle: string }, Fault>,
): Result<PageResponse, Fault> =>
  found.ok ? ok({ type: 'file', name, bytes: Buffer.from(found.value.bundle, 'base64') }) : found;

/** What a proof must be about: a key of the state, or a transaction whose receipt `mentions` an id. */
export type Subject = { readonly key: string } | { readonly transaction: string; readonly mentions?: string };

/** The decimals of all tokens, for `/verify`. Asking for those of one would tell the node what a proof is about. */
export interface NodeTokens {
  readonly genesisId: string | null;
  readonly decimals: readonly (readonly [token: string, decimals: number])[];
}

const proofCheck = (address: string, subject: Subject, content: Part = null): Html =>
  html`<proof-check data-proof="${address}" data-subject="${JSON.stringify(subject)}">${content}</proof-check>`;

/** For an entry of a list. Browsers turn it into a button that checks the proof. */
export function proofLink(subject: Extract<Subject, { transaction: string }>): Html {
  const address = `${transactionUrl(subject.transaction)}/proof`;
  return proofCheck(address, subject, link(address, 'proof'));
}

/** Links to a proof, which browsers check at once. `name` is the file name, which users type in a shell. */
export const proofPart = (address: string, name: string, what: string, subject: Subject): Html =>
  section(
    'Proof',
    html`${proofCheck(address, subject)}
<p class="note"><a href="${address}" download="${name}">${name}</a> proves to anyone ${what}, without access to a node. \
Check it with the network’s genesis.json from a source you trust, <a href="/verify">in a browser</a> or with:</p>
<pre>quorate verify ${name} --genesis genesis.json</pre>`,
  );
