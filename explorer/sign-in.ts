/** The page that asks for a token. It shows nothing of the ledger. */
import type { Fault } from '../ledger/types/errors.ts';
import { html } from './html.ts';
import { documentOf } from './layout.ts';
import { capitalize } from './text.ts';

/** `next` is the address of the page that was asked for. */
export function signInPage({ code, message }: Fault, next: string): string {
  const alert = html`<p class="state" role="alert"><strong class="fault">${capitalize(message)}.</strong></p>`;
  const form = html`<form class="filters" method="post" action="/sign-in">
<label>Token <input type="password" name="token" required autofocus autocomplete="current-password"></label>
<input type="hidden" name="next" value="${next}">
<button>Sign in</button>
</form>`;
  return documentOf(
    'Sign in',
    html`<main id="content">
<h1>Sign in</h1>
${code === 'AUTH_TOKEN_MISSING' ? null : alert}
<p>This node shows its ledger only to those who have a token with the scope <code>read</code>. Its operator can give you
one.</p>
${code === 'TLS_NEEDED' ? html`<p>Ask for an address that begins with <code>https</code>.</p>` : form}
</main>`,
  );
}
