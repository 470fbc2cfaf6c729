/**
 * Keeps a page up to date. A subscription to blocks says when to load it again. Only the parts that have changed are
 * replaced, so that the reader keeps the scroll position, the selection and the focus.
 */
import { element } from './element.ts';

/** A busy network makes a hundred blocks in a second, and a page takes dozens of calls. */
const GAP_MS = 2_000;
/** Without a subscription: the node is away, or needs a token, which its WebSocket does not take from a cookie. */
const POLL_MS = 3_000;
/** Connections and ages change without a block, too. */
const IDLE_MS = 10_000;
const TIMEOUT_MS = 10_000;

const partsOf = (page: Document): readonly Element[] => [...page.querySelectorAll('.live:not(.live .live)')];

type Enhance = (part: Element) => void;

function replace(part: Element, markup: string, enhance: Enhance): void {
  const controls = () => [...part.querySelectorAll<HTMLElement>('a, button, summary, [tabindex]')];
  const rowOf = (control: Element) => control.closest('li, tr')?.textContent;
  const at = controls().indexOf(document.activeElement as HTMLElement);
  const focused = controls()[at];
  const [to, row] = focused ? [focused.getAttribute('href'), rowOf(focused)] : [];
  const wasOpen = [...part.querySelectorAll('details')].map(({ open }) => open);
  part.innerHTML = markup;
  enhance(part);
  for (const [i, details] of part.querySelectorAll('details').entries()) details.open = wasOpen[i] ?? details.open;
  if (at < 0) return;
  const now = controls();
  const same = now.filter(control => to !== null && control.getAttribute('href') === to);
  const held = same.find(link => rowOf(link) === row) ?? same[0] ?? now[Math.min(at, now.length - 1)];
  held?.focus({ preventScroll: true });
}

/** Calls `onChange` for each block, and when the connection ends. */
function subscribe(onChange: () => void): WebSocket {
  const socket = new WebSocket(`${location.origin.replace(/^http/, 'ws')}/ws`);
  const request = { jsonrpc: '2.0', id: 1, method: 'subscribe', params: { topic: 'blocks' } };
  socket.onopen = () => socket.send(JSON.stringify(request));
  socket.onmessage = ({ data }) => {
    const { error, id, params } = JSON.parse(data);
    if (error) socket.close();
    // The answer counts as well: a block may have come between the page and the subscription.
    else if (id === request.id || params?.result) onChange();
  };
  socket.onclose = onChange;
  return socket;
}

export class LivePage {
  readonly #main: HTMLElement;
  readonly #enhance: Enhance;
  readonly #parts = partsOf(document);
  readonly #rendered = this.#parts.map(part => part.innerHTML);
  readonly #notice = element('div', { role: 'alert' });
  #socket: WebSocket | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #loadedAt = performance.now();
  #isPaused = false;
  #isLoading = false;
  #isOutdated = false;

  /** Create it before anything else changes the page. `enhance` is applied to each part that is replaced. */
  constructor(main: HTMLElement, enhance: Enhance) {
    this.#main = main;
    this.#enhance = enhance;
  }

  start(): void {
    const pause = element('button', { type: 'button', className: 'pause' }, 'Pause updates');
    pause.onclick = () => {
      this.#isPaused = !this.#isPaused;
      pause.textContent = this.#isPaused ? 'Continue updates' : 'Pause updates';
      this.#startOrStop();
    };
    this.#main.prepend(this.#notice, pause);
    document.addEventListener('visibilitychange', () => this.#startOrStop());
    this.#startOrStop();
  }

  #isWanted(): boolean {
    return !this.#isPaused && !document.hidden;
  }

  async #load(): Promise<void> {
    const answer = await fetch('', { signal: AbortSignal.timeout(TIMEOUT_MS) });
    // What the page showed is gone, as a transaction that has expired.
    if (answer.status === 404 && this.#isWanted()) return location.reload();
    if (!answer.ok) throw answer;
    const page = new DOMParser().parseFromString(await answer.text(), 'text/html');
    if (!this.#isWanted()) return;
    const fresh = partsOf(page);
    // Another release of the node renders other parts, and a page that will not change again has none.
    if (fresh.length !== this.#parts.length || page.querySelector('main[data-live]') === null) return location.reload();
    for (const [i, { innerHTML }] of fresh.entries()) {
      if (innerHTML !== this.#rendered[i]) replace(this.#parts[i]!, innerHTML, this.#enhance);
      this.#rendered[i] = innerHTML;
    }
    document.title = page.title;
  }

  async #refresh(): Promise<void> {
    this.#isLoading = true;
    this.#isOutdated = false;
    try {
      await this.#load();
      this.#notice.replaceChildren();
      this.#connect();
    } catch {
      const lead = element('strong', { className: 'fault' }, 'The node does not respond.');
      if (!this.#notice.hasChildNodes())
        this.#notice.append(element('p', { className: 'state' }, lead, ' This page shows its last known state.'));
    }
    this.#isLoading = false;
    this.#loadedAt = performance.now();
    this.#schedule();
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    if (this.#isLoading || !this.#isWanted()) return;
    const waitMs = this.#isOutdated ? GAP_MS : this.#socket?.readyState === WebSocket.OPEN ? IDLE_MS : POLL_MS;
    this.#timer = setTimeout(() => this.#refresh(), this.#loadedAt + waitMs - performance.now());
  }

  #connect(): void {
    if (
      this.#main.dataset.live !== 'subscription' ||
      !this.#isWanted() ||
      (this.#socket && this.#socket.readyState <= WebSocket.OPEN)
    )
      return;
    this.#socket = subscribe(() => {
      this.#isOutdated = true;
      this.#schedule();
    });
  }

  #startOrStop(): void {
    if (this.#isWanted()) this.#connect();
    else this.#socket?.close();
    this.#schedule();
  }
}
