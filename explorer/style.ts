/** The style sheet of all pages. */

export const STYLE = `
:root { --ink: #16202b; --soft: #5b6b7b; --line: #d9e0e7; --edge: #7d8c9b; --paper: #fbfcfd; --card: #fff; --mark: #0b6e6e; --fault: #b3261e; --doubt: #8a5300; }
/* Printed pages are always light. */
@media screen and (prefers-color-scheme: dark) {
  :root { color-scheme: dark; --ink: #e8edf2; --soft: #93a3b3; --line: #2a3642; --edge: #6b7c8d; --paper: #10161d; --card: #171f28; --mark: #4fc3b8; --fault: #ff9a8f; --doubt: #f0b660; }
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
code[title] { white-space: nowrap; }
small { font-size: var(--small); font-weight: 400; color: var(--soft); }
.good { color: var(--mark); }
.fault { color: var(--fault); }
.doubt { color: var(--doubt); }

.skip { display: block; width: fit-content; margin: var(--s); padding: var(--xs) var(--m); }
.skip:not(:focus) { position: absolute; clip-path: inset(50%); }
header { display: flex; flex-wrap: wrap; align-items: center; gap: var(--s) var(--xl); padding-top: var(--l); }
header nav { display: flex; flex-wrap: wrap; align-items: baseline; gap: 0 var(--l); flex-basis: 100%; font-size: 0.9rem; }
header .live { flex-basis: 100%; }
header .live:empty { display: none; }
header nav a { color: var(--soft); text-decoration: none; padding: var(--xs) 0; }
header nav a:first-child { color: var(--ink); font-size: 1rem; font-weight: 600; margin-right: auto; }
header nav a:hover { color: var(--mark); }
header nav [aria-current] { color: var(--mark); text-decoration: underline; }
header form { display: flex; flex: 1; gap: var(--s); }
input, select, button { font: inherit; color: inherit; background: var(--card); border: 1px solid var(--edge); border-radius: var(--round); padding: var(--s) var(--m); }
input, select { flex: 1; min-width: 0; text-overflow: ellipsis; }
button { cursor: pointer; color: var(--mark); }
.pause { float: right; margin: 0 0 var(--s) var(--l); padding: var(--xs) var(--m); font-size: var(--small); }
.copy { margin-left: var(--s); padding: 0 var(--s); min-height: 1.5rem; font-size: 0.75rem; font-weight: 400; border-color: var(--line); white-space: nowrap; }
pre + .copy { display: block; margin: var(--xs) 0 0 auto; }
.plain { padding: 0; border: 0; background: none; color: inherit; text-decoration: underline; text-underline-offset: 0.2em; }
:focus-visible { outline: 2px solid var(--mark); outline-offset: 2px; }
::placeholder { color: var(--soft); opacity: 1; }

.filters { display: grid; grid-template-columns: repeat(auto-fill, minmax(9rem, 1fr)); gap: var(--s) var(--m); align-items: end; margin: var(--s) 0; }
.filters label { font-size: var(--small); color: var(--soft); }
.filters input, .filters select { display: block; width: 100%; height: 2.5rem; font-size: 1rem; color: var(--ink); }

main { padding-top: var(--xl); padding-bottom: var(--xl); }
h1 { margin: 0; font-size: var(--large); line-height: 1.35; letter-spacing: -0.01em; }
main > [role='alert']:not(:empty), main > :is(.state, .live:not(:empty)):has(+ h1) { margin-bottom: var(--xl); }
h1 small { font-size: 1rem; }
h2 { margin: var(--xxl) 0 var(--m); font-size: 1rem; }
h1 a, h2 a, .rows p a { color: inherit; }
p { margin: var(--xs) 0 0; color: var(--soft); }
p.state { margin-top: var(--l); color: var(--ink); }
.more { margin-top: var(--m); display: flex; flex-wrap: wrap; gap: var(--xs) var(--xl); }
.more + p, p.note { margin-top: var(--l); }
.more > details { margin: 0; }
.more > details[open] { flex-basis: 100%; }
footer { display: flex; flex-wrap: wrap; gap: 0 var(--xl); padding-top: var(--l); padding-bottom: var(--xxl); font-size: var(--small); }

.figures div, figure, .scroll, .rows, .facts, .picture, pre { background: var(--card); border: 1px solid var(--line); border-radius: var(--round); }
/* What readers must not overlook, such as a recall. */
.state:has(> .fault:first-child) { padding: var(--m) var(--l); background: var(--card); border: 1px solid var(--fault); border-radius: var(--round); }

.figures { display: grid; grid-template-columns: repeat(auto-fit, minmax(8.5rem, 1fr)); gap: var(--m); margin: var(--xl) 0 0; }
.figures div { padding: var(--m) var(--l); }
dt { font-size: var(--small); color: var(--soft); }
dd { margin: 0; }
.figures dd { font-size: var(--large); font-variant-numeric: tabular-nums; }

.facts { margin: 0; padding: var(--xs) var(--l); }
.facts > div { display: grid; grid-template-columns: 9rem minmax(0, 1fr); gap: 0 var(--l); padding: var(--s) 0; align-items: baseline; }
.facts > div + div { border-top: 1px solid var(--line); }
:is(p, .facts) + :is(.facts, .rows, .scroll), :is(main, main > .live) > :is(.facts, .rows, .scroll) { margin-top: var(--l); }

.rows { margin: 0; padding: 0 var(--l); list-style: none; }
.rows > li { padding: var(--m) 0; }
.rows > li + li { border-top: 1px solid var(--line); }
.rows p { font-size: var(--small); display: flex; flex-wrap: wrap; gap: 0 var(--l); }
.rows .when { display: block; font-size: var(--small); color: var(--soft); font-variant-numeric: tabular-nums; }
.rows .sum { float: right; margin-left: var(--l); text-align: right; font-variant-numeric: tabular-nums; }

.scroll { overflow-x: auto; }
table { width: 100%; border-collapse: collapse; }
th, td { padding: var(--s) var(--l); text-align: left; border-top: 1px solid var(--line); overflow-wrap: break-word; }
time, td.number { white-space: nowrap; }
td :is(code, a), tbody th { overflow-wrap: anywhere; }
tbody th { min-width: 6rem; }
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
.facts details { margin: 0; }
.facts pre { margin: 0; padding: 0; border: 0; }

.charts { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(22rem, 100%), 1fr)); gap: var(--m); margin-top: var(--m); align-items: start; }
figure { margin: 0; padding: var(--m) var(--l); min-width: 0; }
figcaption small { display: block; }
figure details { margin-top: var(--xs); font-size: var(--small); }
figure .scroll { max-height: 20rem; }
time-chart { display: block; }
time-chart .uplot .u-legend { font-size: 0.75rem; color: var(--soft); text-align: left; }
time-chart .uplot .u-legend :is(th, td) { min-width: 0; padding: 0 var(--xs); border: 0; font-weight: 400; }
time-chart .uplot .u-select { background: color-mix(in srgb, var(--mark) 15%, transparent); }

proof-drop, section > proof-check, proof-check > span:not(:empty) { display: block; }
.verdict { padding: var(--m) var(--l); color: var(--ink); background: var(--card); border: 1px solid var(--mark); border-radius: var(--round); }
.verdict:has(> .fault) { border-color: var(--fault); }
.rows p > span:has(.verdict) { flex-basis: 100%; }
.rows .verdict { display: block; padding: var(--xs) var(--s); }
.drop { display: grid; justify-items: center; gap: var(--m); margin: var(--l) 0 var(--m); padding: var(--xxl) var(--l); border: 2px dashed var(--edge); border-radius: var(--round); cursor: pointer; }
.drop input { max-width: 100%; }

/* A tree of nested lists. It grows downwards, and on wide screens to the right unless it is deep. */
.tree { font-size: var(--small); line-height: 1.4; --gap: 0.9rem; --at: 1.4rem; }
.tree li { position: relative; }
.tree ul { margin-left: var(--s); }
.tree ul > li { padding: var(--s) 0 0 var(--gap); }
.tree ul > li::before, .tree ul > li::after { content: ''; position: absolute; left: 0; border: 0 solid var(--edge); }
.tree ul > li::before { top: var(--at); width: var(--gap); border-top-width: 1px; }
.tree ul > li::after { top: 0; height: 100%; border-left-width: 1px; }
.tree ul > li:last-child::after { height: var(--at); }
.tree .box { position: relative; padding: var(--s) var(--m); background: var(--card); border: 1px dashed var(--edge); border-radius: var(--round); }
.tree .box.affected { border: 1px solid var(--fault); border-left-width: 4px; background: color-mix(in srgb, var(--fault) 5%, var(--card)); }
.tree .box.unconfirmed { border-style: dashed; }
.tree .box > * { display: block; }
.tree .box > strong { font-size: 0.7rem; letter-spacing: 0.04em; text-transform: uppercase; color: var(--soft); }
.tree .box.affected > strong { color: var(--fault); }
.tree .box > b { font-weight: 600; font-size: 0.95rem; }
.tree .box p a { display: inline-block; }
.tree .box small { font-size: 0.75rem; }
.tree .box p { color: var(--ink); }
@media (min-width: 62rem) {
  .tree.across { --gap: 0.7rem; --columns: 4; }
  .tree.across li { display: flex; align-items: flex-start; }
  .tree.across .box { flex: none; width: calc((min(100vw - 1rem, 66rem) - 2rem + 2 * var(--gap)) / var(--columns) - 2 * var(--gap)); }
  .tree.across .box:not(:last-child)::after { content: ''; position: absolute; top: calc(var(--at) - var(--s) - 1px); left: 100%; width: calc(var(--gap) + 2px); border-top: 1px solid var(--edge); }
  .tree.across ul { margin: calc(-1 * var(--s)) 0 0 var(--gap); }
  .tree.across ul > li:first-child::after { top: var(--at); height: calc(100% - var(--at)); }
  .tree.across ul > li:only-child::after { display: none; }
  .tree.across:has(ul ul ul ul) { --columns: 5; }
}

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
.steps strong { font-size: var(--small); }

@media (min-width: 48rem) {
  .rows .dated { padding-left: 13rem; }
  .rows .when { float: left; margin-left: -13rem; line-height: 1.75; }
}
@media (max-width: 66rem) {
  header nav a:first-child { flex-basis: 100%; }
}
@media (max-width: 60rem) {
  .picture svg { display: none; }
  .steps { display: block; }
}
@media (max-width: 48rem) {
  .wide, .wide :is(tbody, tr, th) { display: block; max-width: none; }
  .wide thead { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%); }
  .wide tbody tr { padding: var(--s) var(--l); }
  .wide tbody tr + tr { border-top: 1px solid var(--line); }
  .wide :is(th, td) { padding: 0; border: 0; text-align: left; }
  .wide td { display: block; position: relative; padding-left: 40%; min-height: 1.5rem; }
  .wide td::before { content: attr(data-name); float: left; width: 62%; margin-left: -66.6%; font-size: var(--small); line-height: 1.75; color: var(--soft); }
  .wide td::after { content: ''; display: block; clear: left; }
  .wide td:empty { display: none; }
  :is(th, td) time, td, td.number { white-space: normal; overflow-wrap: anywhere; }
}
@media (max-width: 40rem) {
  .facts > div { grid-template-columns: minmax(0, 1fr); }
  th, td { padding: var(--s); }
  .pause { float: none; display: block; margin-left: auto; }
}
@media print {
  header nav, header form, .filters, details:not([open]), button, .skip { display: none; }
  .scroll { overflow: visible; }
  h2 { break-after: avoid; }
  .rows > li, tr, .box { break-inside: avoid; }
}
`;
