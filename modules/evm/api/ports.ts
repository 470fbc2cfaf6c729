import type { ModuleMethodPorts } from '../../../node/module.ts';
import type { BlockViews } from './block-views.ts';
import type { Pending } from './pending.ts';

/** What the methods of this module share. */
export interface EvmPorts extends Omit<ModuleMethodPorts, 'pool' | 'services'> {
  readonly viewAt: BlockViews;
  readonly pending: Pending;
}
