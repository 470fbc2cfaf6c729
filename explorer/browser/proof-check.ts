/** Fetches the proof that a page links to, and checks it. `explorer/proof.ts` renders the element. */
import type { ModuleClients } from '../../client/module.ts';
import type { VerifiedProof } from '../../ledger/proof/verdict.ts';
import type { Subject } from '../proof.ts';
import { element } from './element.ts';
import { currentAnchor, download } from './genesis.ts';
import { anchorLine, faultLine, verdictLine, verify } from './verdict.ts';

/** Any valid proof would otherwise do for any page. */
function isAbout({ claim }: VerifiedProof, subject: Subject): boolean {
  if ('key' in subject) return claim.type === 'state' && claim.key === subject.key;
  if (claim.type !== 'transaction' || claim.id !== subject.transaction) return false;
  const { mentions } = subject;
  return !mentions || claim.receipt.events.some(({ attributes }) => Object.values(attributes).includes(mentions));
}

const OF_OTHER = { code: 'PROOF_OF_OTHER', message: 'the proof is about something else', hint: 'ask another node' };

async function check(
  address: string,
  subject: Subject,
  isBrief: boolean,
  modules: ModuleClients,
): Promise<readonly HTMLElement[]> {
  const [anchor, bytes] = await Promise.all([currentAnchor(), download(address)]);
  if (!anchor.ok) return [faultLine('Not checked', anchor.error)];
  if (!bytes.ok) return [faultLine('Not checked', bytes.error)];
  const verified = verify('the proof', bytes.value, anchor.value);
  const verdict = !verified.ok
    ? faultLine('Not proven', verified.error)
    : isAbout(verified.value, subject)
      ? verdictLine(verified.value, modules)
      : faultLine('Not proven', OF_OTHER);
  return isBrief ? [verdict] : [verdict, anchorLine(anchor.value)];
}

/** With a link in it, it is an entry of a list: a button takes the place of the link, and starts the check. */
export const proofCheck = (modules: ModuleClients): CustomElementConstructor =>
  class extends HTMLElement {
    connectedCallback(): void {
      const isBrief = this.querySelector('a') !== null;
      const result = element('span', { role: 'status' });
      const run = async (): Promise<void> => {
        result.replaceChildren('Checking the proof…');
        result.replaceChildren(
          ...(await check(this.dataset.proof!, JSON.parse(this.dataset.subject!), isBrief, modules)),
        );
      };
      const button = element('button', { type: 'button', className: 'plain', onclick: run }, 'check proof');
      this.replaceChildren(...(isBrief ? [button] : []), result);
      if (!isBrief) void run();
    }
  };
