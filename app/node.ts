/** The modules of a node. */
import type { NodeModules } from '../node/rpc/module-api.ts';
import { MODULE_APIS } from './api.ts';
import { MODULE_CLIENTS } from './client.ts';
import { loadScripts } from './page-scripts.ts';
import { MODULE_PAGES } from './pages.ts';
import { MODULES } from './rules.ts';

export const NODE_MODULES: NodeModules = {
  rules: MODULES,
  apis: MODULE_APIS,
  clients: MODULE_CLIENTS,
  pages: MODULE_PAGES,
  loadScripts,
};
