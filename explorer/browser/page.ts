/** Pages are complete without their script: it adds to what the node has rendered. */
import type { ModuleClients } from '../../client/module.ts';
import type { LedgerModule } from '../../ledger/module/module.ts';
import { addCopyButtons } from './copy.ts';
import { LivePage } from './live.ts';
import { showLocalTimes } from './local-time.ts';

interface PageModules {
  loadClients(): Promise<ModuleClients>;
  loadRules(): Promise<readonly LedgerModule[]>;
}

async function define(name: string, load: () => Promise<CustomElementConstructor>): Promise<void> {
  const element = await load();
  if (customElements.get(name) === undefined) customElements.define(name, element);
}

export function enhancePage({ loadClients, loadRules }: PageModules): void {
  /** Their code is large, and is loaded only by pages that have them. */
  const elements = {
    'time-chart': async () => (await import('./chart.ts')).TimeChart,
    async 'proof-check'() {
      const [{ proofCheck }, clients] = await Promise.all([import('./proof-check.ts'), loadClients()]);
      return proofCheck(clients);
    },
    async 'proof-drop'() {
      const [{ proofDrop }, clients, rules] = await Promise.all([
        import('./proof-drop.ts'),
        loadClients(),
        loadRules(),
      ]);
      return proofDrop({ clients, rules });
    },
  };

  function enhance(part: Element): void {
    showLocalTimes(part);
    addCopyButtons(part);
    for (const [name, load] of Object.entries(elements)) if (part.querySelector(name)) void define(name, load);
  }

  const main = document.querySelector('main')!;
  if ('live' in main.dataset) new LivePage(main, enhance).start();
  enhance(document.body);
}
