/** The script of every page of the explorer. It runs in browsers. */
import { enhancePage } from '../explorer/browser/page.ts';

enhancePage({
  loadClients: async () => (await import('./client.ts')).MODULE_CLIENTS,
  loadRules: async () => (await import('./rules.ts')).MODULES,
});
