import { html } from '../html.ts';
import { type PageHandler, page } from '../page-handler.ts';
import type { NodeTokens } from '../proof.ts';
import { fetchWholeList } from '../whole-list.ts';

/** `browser/proof-drop.ts` does the work. */
export const verify: PageHandler = async call => {
  const [status, tokens] = await Promise.all([
    call('chain_getStatus', {}),
    fetchWholeList(page => call('token_list', page)),
  ]);
  const known: NodeTokens = {
    genesisId: status.ok ? status.value.genesisId : null,
    decimals: tokens.ok ? tokens.value.map(({ token, decimals }) => [token, decimals]) : [],
  };
  return page(
    'Check a proof',
    html`<h1>Check a proof</h1>
<p>Your browser checks the file, and sends it nowhere. Add a genesis.json from a source you trust, and it is used \
instead of this node’s, on all pages.</p>
<proof-drop data-tokens="${JSON.stringify(known)}"><p class="state">This needs scripts.</p></proof-drop>
<p class="note">The code that checks comes from this node. To rely on no node at all:</p>
<pre>quorate verify FILE --genesis genesis.json</pre>`,
  );
};
