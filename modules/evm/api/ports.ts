import type { ModuleMethodPorts } from '../../../node/module.ts';
import type { BlockViews } from './block-views.ts';
import type { Trials } from './trials.ts';

/** What the methods of this module share. */
export interface EvmPorts extends ModuleMethodPorts {
  readonly viewAt: BlockViews;
  readonly trials: Trials;
}
