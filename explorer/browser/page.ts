/** The script of every page. Pages are complete without it: it adds to what the node has rendered. */
import { addCopyButtons } from './copy.ts';
import { LivePage } from './live.ts';
import { showLocalTimes } from './local-time.ts';

/** Elements whose code is large, and is loaded only by pages that have them. */
const ELEMENTS = {
  'time-chart': async () => (await import('./chart.ts')).TimeChart,
  'proof-check': async () => (await import('./proof-check.ts')).ProofCheck,
  'proof-drop': async () => (await import('./proof-drop.ts')).ProofDrop,
};

async function define(name: string, load: () => Promise<CustomElementConstructor>): Promise<void> {
  const element = await load();
  if (customElements.get(name) === undefined) customElements.define(name, element);
}

function enhance(part: Element): void {
  showLocalTimes(part);
  addCopyButtons(part);
  for (const [name, load] of Object.entries(ELEMENTS)) if (part.querySelector(name)) void define(name, load);
}

const main = document.querySelector('main')!;
if ('live' in main.dataset) new LivePage(main, enhance).start();
enhance(document.body);
