/** Imported by the node for its effect: see `types/support/hidden-class.ts`. The arguments are dummies. */
import { BlockExecution } from './execute.ts';
import { retainHiddenClass } from './types/support/hidden-class.ts';

retainHiddenClass(
  new BlockExecution(
    { versionMax: 1, modules: [] } as never,
    { header: {}, dedupWindow: {}, rulesVersion: 1, voted: { values: [], epochs: [], modules: [] } } as never,
    0,
  ),
);
