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

/** Call it before anything else changes the page. `enhance` is applied to each part that is replaced. */
export function keepLive(main: HTMLElement, enhance: Enhance): void {
  const parts = partsOf(document);
  const rendered = parts.map(part => part.innerHTML);
  const notice = element('div', { role: 'alert' });
  const pause = element('button', { type: 'button', className: 'pause' }, 'Pause updates');
  main.prepend(notice, pause);
  let socket: WebSocket | null = null;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let loadedAt = performance.now();
  let [isPaused, isLoading, isOutdated] = [false, false, false];
  const isWanted = (): boolean => !isPaused && !document.hidden;

  async function load(): Promise<void> {
    const answer = await fetch('', { signal: AbortSignal.timeout(TIMEOUT_MS) });
    // What the page showed is gone, as a transaction that has expired.
    if (answer.status === 404 && isWanted()) return location.reload();
    if (!answer.ok) throw answer;
    const page = new DOMParser().parseFromString(await answer.text(), 'text/html');
    if (!isWanted()) return;
    const fresh = partsOf(page);
    // Another release of the node renders other parts, and a page that will not change again has none.
    if (fresh.length !== parts.length || page.querySelector('main[data-live]') === null) return location.reload();
    for (const [i, { innerHTML }] of fresh.entries()) {
      if (innerHTML !== rendered[i]) replace(parts[i]!, innerHTML, enhance);
      rendered[i] = innerHTML;
    }
    document.title = page.title;
  }

  async function refresh(): Promise<void> {
    [isLoading, isOutdated] = [true, false];
    try {
      await load();
      notice.replaceChildren();
      connect();
    } catch {
      const lead = element('strong', { className: 'fault' }, 'The node does not respond.');
      if (!notice.hasChildNodes())
        notice.append(element('p', { className: 'state' }, lead, ' This page shows its last known state.'));
    }
    [isLoading, loadedAt] = [false, performance.now()];
    schedule();
  }

  function schedule(): void {
    clearTimeout(timer);
    if (isLoading || !isWanted()) return;
    const waitMs = isOutdated ? GAP_MS : socket?.readyState === WebSocket.OPEN ? IDLE_MS : POLL_MS;
    timer = setTimeout(refresh, loadedAt + waitMs - performance.now());
  }

  function connect(): void {
    if (main.dataset.live !== 'subscription' || !isWanted() || (socket && socket.readyState <= WebSocket.OPEN)) return;
    socket = subscribe(() => {
      isOutdated = true;
      schedule();
    });
  }

  function startOrStop(): void {
    if (isWanted()) connect();
    else socket?.close();
    schedule();
  }

  pause.onclick = () => {
    isPaused = !isPaused;
    pause.textContent = isPaused ? 'Continue updates' : 'Pause updates';
    startOrStop();
  };
  document.addEventListener('visibilitychange', startOrStop);
  startOrStop();
}
