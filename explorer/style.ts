/** The style sheet of all pages, and the scripts in them. Pages load no other files, and also work without scripts. */

export const STYLE = `
:root { --ink: #16202b; --soft: #5b6b7b; --line: #d9e0e7; --edge: #7d8c9b; --paper: #fbfcfd; --card: #fff; --mark: #0b6e6e; --fault: #b3261e; }
/* Printed pages are always light. */
@media screen and (prefers-color-scheme: dark) {
  :root { color-scheme: dark; --ink: #e8edf2; --soft: #93a3b3; --line: #2a3642; --edge: #6b7c8d; --paper: #10161d; --card: #171f28; --mark: #4fc3b8; --fault: #ff9a8f; }
}
/* Distances and font sizes. The text of a page has 1rem. */
:root {
  --xs: 0.25rem; --s: 0.5rem; --m: 0.75rem; --l: 1rem; --xl: 1.5rem; --xxl: 2.5rem;
  --small: 0.85rem; --large: 1.4rem; --mono: 0.8rem/1.5 ui-monospace, monospace; --round: 8px;
}
* { box-sizing: border-box; }
body { margin: 0; background: var(--paper); color: var(--ink); font: 1rem/1.5 system-ui, sans-serif; overflow-wrap: anywhere; }
body > * { max-width: 66rem; margin: 0 auto; padding: 0 var(--l); }
a { color: var(--mark); text-decoration: underline 1px color-mix(in srgb, currentColor 70%, transparent); text-underline-offset: 0.2em; }
a:hover { text-decoration-color: currentColor; }
a, td, th, dd, li, small, code { unicode-bidi: isolate; }
code { font: var(--mono); }
small { font-size: var(--small); font-weight: 400; color: var(--soft); }
.good { color: var(--mark); }
.fault { color: var(--fault); }

.skip { display: block; width: fit-content; margin: var(--s); padding: var(--xs) var(--m); }
.skip:not(:focus) { position: absolute; clip-path: inset(50%); }
header { display: flex; flex-wrap: wrap; align-items: center; gap: var(--s) var(--xl); padding-top: var(--l); }
header nav { display: flex; flex-wrap: wrap; gap: 0 var(--l); margin-right: auto; }
header nav a { color: var(--soft); text-decoration: none; padding: var(--xs) 0; }
header nav a:first-child { color: var(--ink); font-weight: 600; }
header nav a:hover { color: var(--mark); }
header nav [aria-current] { color: var(--mark); text-decoration: underline; }
header form { display: flex; flex: 1 1 16rem; max-width: 34rem; gap: var(--s); }
input, select, button { font: inherit; color: inherit; background: var(--card); border: 1px solid var(--edge); border-radius: var(--round); padding: var(--s) var(--m); }
input, select { flex: 1; min-width: 0; }
button { cursor: pointer; color: var(--mark); }
/* In line with the heading of the next section. */
main > button { float: right; margin-top: var(--xxl); padding: var(--xs) var(--m); font-size: var(--small); }
::placeholder { color: var(--soft); opacity: 1; }

.filters { display: grid; grid-template-columns: repeat(auto-fill, minmax(9rem, 1fr)); gap: var(--s) var(--m); align-items: end; margin: var(--s) 0; }
.filters label { font-size: var(--small); color: var(--soft); }
.filters input, .filters select { display: block; width: 100%; height: 2.5rem; font-size: 1rem; color: var(--ink); }

main { padding-top: var(--xxl); padding-bottom: var(--xl); }
h1 { margin: 0; font-size: var(--large); line-height: 1.35; letter-spacing: -0.01em; }
:is(.state, .live:not(:empty)) + h1 { margin-top: var(--xl); }
h1 small { font-size: 1rem; }
h2 { margin: var(--xxl) 0 var(--m); font-size: 1rem; }
h1 a, h2 a, .rows p a { color: inherit; }
p { margin: var(--xs) 0 0; color: var(--soft); }
p.state { margin-top: var(--l); color: var(--ink); }
.more { margin-top: var(--m); display: flex; flex-wrap: wrap; gap: var(--xs) var(--xl); }
.more + p { margin-top: var(--l); }
.more > details { margin: 0; }
.more > details[open] { flex-basis: 100%; }
footer { display: flex; flex-wrap: wrap; gap: 0 var(--xl); padding-top: var(--l); padding-bottom: var(--xxl); font-size: var(--small); }

.figures div, .scroll, .rows, .facts, .picture, pre { background: var(--card); border: 1px solid var(--line); border-radius: var(--round); }
/* What readers must not overlook, such as a recall. */
.state:has(> .fault:first-child) { padding: var(--m) var(--l); background: var(--card); border: 1px solid var(--fault); border-radius: var(--round); }

.figures { display: grid; grid-template-columns: repeat(auto-fit, minmax(8.5rem, 1fr)); gap: var(--m); margin: var(--xl) 0 0; }
.figures div { padding: var(--m) var(--l); }
dt { font-size: var(--small); color: var(--soft); }
dd { margin: 0; }
.figures dd { font-size: var(--large); font-variant-numeric: tabular-nums; }

.facts { margin: 0; padding: var(--xs) var(--l); }
.facts > div { display: grid; grid-template-columns: 9rem 1fr; gap: 0 var(--l); padding: var(--s) 0; align-items: baseline; }
.facts > div + div { border-top: 1px solid var(--line); }
p + :is(.facts, .rows, .scroll), main > :is(.facts, .rows, .scroll) { margin-top: var(--l); }

.rows { margin: 0; padding: 0 var(--l); list-style: none; }
.rows > li { padding: var(--m) 0; }
.rows > li + li { border-top: 1px solid var(--line); }
.rows p { font-size: var(--small); display: flex; flex-wrap: wrap; gap: 0 var(--l); }
.rows .when { display: block; font-size: var(--small); color: var(--soft); font-variant-numeric: tabular-nums; }
.rows .sum { float: right; margin-left: var(--l); text-align: right; font-variant-numeric: tabular-nums; }

.scroll { overflow-x: auto; }
table { width: 100%; border-collapse: collapse; }
th, td { padding: var(--s) var(--l); text-align: left; border-top: 1px solid var(--line); overflow-wrap: break-word; }
thead th, td code, time, .number { white-space: nowrap; }
/* Long names must not push the other columns out of view. */
tbody th, td a { max-width: 16rem; }
td a { display: inline-block; vertical-align: top; }
thead th { border-top: 0; font-size: var(--small); font-weight: 400; color: var(--soft); }
tbody th { font-weight: 600; }
.number { text-align: right; font-variant-numeric: tabular-nums; }

ul { margin: 0; padding: 0; list-style: none; }
details { margin-top: var(--m); }
summary { cursor: pointer; color: var(--soft); }
pre { margin: var(--s) 0 0; padding: var(--m) var(--l); white-space: pre-wrap; font: var(--mono); }
.facts pre { margin: 0; padding: 0; border: 0; }

svg { display: block; max-width: 100%; height: auto; margin: 0 auto; font: 13px/1 system-ui, sans-serif; }
svg rect { fill: var(--paper); stroke: var(--line); }
svg .here rect { stroke: var(--mark); stroke-width: 2; }
svg path { fill: none; stroke: var(--soft); stroke-opacity: 0.8; }
svg .lot { stroke-dasharray: 3 3; }
svg text { fill: var(--ink); }
svg text.of { fill: var(--soft); font-size: 11px; }
svg text.fault { fill: var(--fault); font-size: 11px; font-weight: 700; }
svg .recalled rect { stroke: var(--fault); }
svg a { text-decoration: none; }
svg a:hover rect { stroke: var(--mark); }
.picture { padding: var(--l); }
.steps { display: none; }
.steps ul { margin-bottom: var(--m); }
.steps li { padding: var(--xs) 0; }

@media (min-width: 48rem) {
  .rows .dated { padding-left: 13rem; }
  .rows .when { float: left; margin-left: -13rem; line-height: 1.75; }
}
@media (max-width: 60rem) {
  .picture svg { display: none; }
  .steps { display: block; }
}
@media (max-width: 40rem) {
  .facts > div { grid-template-columns: 1fr; }
  main { padding-top: var(--xl); }
  header nav { display: grid; grid-template-columns: repeat(3, auto); flex-basis: 100%; }
  header nav a:first-child { grid-column: 1 / -1; }
  th, td { padding: var(--s); }
  thead :is(th, .number) { white-space: normal; }
}
@media print {
  header nav, header form, .filters, details:not([open]), main > button, .skip { display: none; }
  .scroll { overflow: visible; }
  td code { white-space: normal; overflow-wrap: anywhere; }
  h2 { break-after: avoid; }
  .rows > li, tr { break-inside: avoid; }
}
`;

/** Shows times in the reader's time zone, with its name. Without scripts, pages show times in UTC. */
export const LOCAL_TIME_SCRIPT = `
const digits = Object.fromEntries(['month', 'day', 'hour', 'minute', 'second'].map(each => [each, '2-digit']));
const asRead = { year: 'numeric', ...digits, timeZoneName: 'short' };
const inOwnZone = page => page.querySelectorAll('time').forEach(each => {
  each.title = each.textContent;
  each.textContent = new Date(each.dateTime).toLocaleString('sv', asRead);
});
inOwnZone(document);
`;

/**
 * Refreshes a live page; runs after {@link LOCAL_TIME_SCRIPT}. It replaces only the parts that have changed, so that
 * the reader keeps the scroll position, the selection and the focus. A button pauses it, for those who read slowly.
 */
export const REFRESH_SCRIPT = `
const parts = document.querySelectorAll('.live');
const renew = (part, markup) => {
  const links = () => [...part.querySelectorAll('a')];
  const before = links();
  const at = before.indexOf(document.activeElement);
  const rowOf = link => link.closest('li, tr')?.textContent;
  const [to, row] = at < 0 ? [] : [before[at].href, rowOf(before[at])];
  part.innerHTML = markup;
  if (at < 0) return;
  const now = links();
  const same = now.filter(link => link.href === to);
  const held = same.find(link => rowOf(link) === row) ?? same[0] ?? now[Math.min(at, now.length - 1)];
  held?.focus({ preventScroll: true });
};
const pause = document.createElement('button');
let isPaused = false;
const showPause = () => { pause.textContent = isPaused ? 'Continue updates' : 'Pause updates'; };
pause.onclick = () => { isPaused = !isPaused; showPause(); };
showPause();
document.querySelector('.figures').after(pause);
let isLoading = false;
setInterval(async () => {
  if (isPaused || isLoading || document.hidden) return;
  isLoading = true;
  try {
    const answer = await fetch('', { signal: AbortSignal.timeout(10000) });
    if (!answer.ok) throw answer;
    const page = new DOMParser().parseFromString(await answer.text(), 'text/html');
    inOwnZone(page);
    page.querySelectorAll('.live').forEach((now, i) => {
      if (parts[i].innerHTML !== now.innerHTML) renew(parts[i], now.innerHTML);
    });
    document.title = page.title;
  } catch {
    document.querySelector('.live.state').innerHTML =
      '<strong class="fault">The node does not respond.</strong> This page shows its last known state.';
  }
  isLoading = false;
}, 3000);
`;
