/** The script of a page that edits a document, and keeps it in the browser. */
import { fromBase64, toBase64 } from '../../../../app/index.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { openDocument } from '../../../../modules/collections/client/document.ts';
import { collectionClient } from '../../../../modules/collections/client/index.ts';

// biome-ignore lint/suspicious/noExplicitAny: the project's types have no DOM
declare const document: any, location: any;

const { url, address, secret } = JSON.parse(decodeURIComponent(location.hash.slice(1)));
const collection = collectionClient(
  'prices',
  { address, key: { type: 'ed25519', secret: fromBase64(secret)! } },
  { urls: [url] },
);
const saved = localStorage.getItem('checklist');
const checklist = await openDocument<Record<string, string>>('checklist', saved ? fromBase64(saved)! : undefined);

function show(status: string): void {
  localStorage.setItem('checklist', toBase64(checklist.save()));
  document.querySelector('pre')!.textContent = JSON.stringify(Object.entries(checklist.content()).sort());
  document.querySelector('output')!.textContent = status;
}

function onClick(id: string, action: () => Promise<string>): void {
  document.getElementById(id)!.onclick = async () => {
    show('busy');
    show(await action().catch(error => error.code ?? String(error)));
  };
}

onClick('add', async () => {
  const [field, value] = document.querySelector('input')!.value.split('=') as [string, string];
  checklist.change(content => Object.assign(content, { [field]: value }));
  return 'added';
});
onClick('sync', async () => unwrap(await checklist.sync(collection)) && 'synced');
onClick('anchor', async () => {
  const { id } = unwrap(await checklist.writeState(collection));
  unwrap(await collection.anchor(id));
  document.querySelector('textarea')!.value = unwrap(
    await collection.proof(unwrap(await collection.peek('checklist')).versions[0]!),
  );
  return 'anchored';
});
show('ready');
