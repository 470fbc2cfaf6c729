/** Checks files that are chosen, or dropped on the page. Once it is loaded, it needs no node. */

import type { ModuleClients } from '../../client/module.ts';
import { normaliseUtf8 } from '../../client/text/decode-text.ts';
import { fromWrappedBase64 } from '../../client/transactions/transaction-file.ts';
import type { LedgerModule } from '../../ledger/module/module.ts';
import { PROOF_BYTES_MAX } from '../../ledger/proof/bundle.ts';
import { type Bytes, fromUtf8 } from '../../ledger/types/bytes.ts';
import { printable } from '../html.ts';
import type { NodeTokens } from '../proof.ts';
import { claimFacts } from './claim-facts.ts';
import { element } from './element.ts';
import { currentAnchor, forgetOwnGenesis, trust } from './genesis.ts';
import { anchorLine, faultLine, verdictLine, verify } from './verdict.ts';

/** A proof may be in base64, and that in UTF-16. */
const FILE_BYTES_MAX = 3 * PROOF_BYTES_MAX;

interface Dropped {
  readonly name: string;
  /** Null if the file is too large, or cannot be read, as a folder. */
  readonly bytes: Bytes | null;
  /** Empty unless it is text. */
  readonly text: string;
}

async function read(file: File): Promise<Dropped> {
  const content = file.size > FILE_BYTES_MAX ? null : await file.arrayBuffer().catch(() => null);
  const bytes = content && new Uint8Array(content);
  return { name: file.name, bytes, text: (bytes && fromUtf8(normaliseUtf8(bytes))) ?? '' };
}

const isJson = ({ text }: Dropped): boolean => text.trimStart().startsWith('{');
const isGenesis = (file: Dropped): boolean => isJson(file) && file.text.includes('"genesisTime"');

const unreadable = (message: string, hint: string): HTMLElement =>
  faultLine('Not checked', { code: 'PROOF_MALFORMED', message, hint });

interface Modules {
  readonly clients: ModuleClients;
  readonly rules: readonly LedgerModule[];
}

async function check(file: Dropped, ofNode: NodeTokens, { clients, rules }: Modules): Promise<readonly HTMLElement[]> {
  const { name, bytes, text } = file;
  if (bytes === null) return [unreadable('this cannot be read, or is larger than any proof', 'choose a .proof file')];
  if (isJson(file))
    return [unreadable('this is JSON, but no genesis', 'check a proof of private data with quorate verify')];
  const anchor = await currentAnchor();
  if (!anchor.ok) return [faultLine('Not checked', { ...anchor.error, hint: 'add your own genesis.json' })];
  const verified = verify(name, (text && fromWrappedBase64(text)) || bytes, anchor.value);
  if (!verified.ok) return [faultLine('Not proven', verified.error)];
  // The reader's genesis may be that of another network, whose tokens this node does not know.
  const told = new Map(verified.value.genesisId === ofNode.genesisId ? ofNode.decimals : []);
  return [verdictLine(verified.value, clients), ...claimFacts(verified.value, anchor.value.content, told, rules)];
}

const fileSection = ({ name }: Dropped, content: readonly HTMLElement[]): HTMLElement =>
  element('section', {}, element('h2', {}, printable(name)), ...content);

export const proofDrop = (modules: Modules): CustomElementConstructor =>
  class extends HTMLElement {
    readonly #genesis = element('div', { className: 'genesis' });
    readonly #results = element('div', { role: 'status' });
    /** They are checked again when the genesis changes. */
    #proofs: readonly Dropped[] = [];

    connectedCallback(): void {
      const input = element('input', { type: 'file', multiple: true });
      input.onchange = async () => {
        await this.#take([...input.files!]);
        // Otherwise the same file could not be chosen again after a change.
        input.value = '';
      };
      const label = element('label', { className: 'drop' }, 'Drop proofs here, or choose them', input);
      this.replaceChildren(label, this.#genesis, this.#results);
      document.addEventListener('dragover', event => event.preventDefault());
      document.addEventListener('drop', event => {
        event.preventDefault();
        void this.#take([...(event.dataTransfer?.files ?? [])]);
      });
      void this.#show();
    }

    async #take(files: readonly File[]): Promise<void> {
      const dropped = await Promise.all(files.map(read));
      const proofs = dropped.filter(file => !isGenesis(file));
      if (proofs.length > 0) this.#proofs = proofs;
      for (const file of dropped.filter(isGenesis)) {
        const trusted = trust(file.bytes!);
        // A verdict against another genesis than the reader has just given would mislead.
        if (!trusted.ok)
          return this.#results.replaceChildren(fileSection(file, [faultLine('Not checked', trusted.error)]));
      }
      await this.#show();
    }

    async #show(): Promise<void> {
      const anchor = await currentAnchor();
      const forget = element('button', { type: 'button', className: 'plain' }, 'Use the genesis.json of this node');
      forget.onclick = () => {
        forgetOwnGenesis();
        void this.#show();
      };
      this.#genesis.replaceChildren(
        anchor.ok ? anchorLine(anchor.value) : faultLine('No genesis', anchor.error),
        anchor.ok && anchor.value.isOwn ? forget : '',
      );
      const ofNode: NodeTokens = JSON.parse(this.dataset.tokens!);
      const sections = await Promise.all(
        this.#proofs.map(async file => fileSection(file, await check(file, ofNode, modules))),
      );
      this.#results.replaceChildren(...sections);
    }
  };
