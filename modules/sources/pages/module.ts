import { described, html, type ModulePages } from '../../../explorer/module.ts';
import { addressLink } from '../../evm/pages/links.ts';
import { file } from './file.ts';
import { fillFromSources } from './fill.ts';
import { view } from './views.ts';

/** It must come before `evmPages`, which fills in the members and amounts that this one adds to a page. */
export const sourcesPages: ModulePages = {
  routes: { '/contract/:address/source': file, '/contract/:address/view': view },
  complete: fillFromSources,
  operations: {
    'sources.store': described(() => html`Upload of a part of a contract’s source`, { isAuxiliary: () => true }),
    'sources.publish': described<{ contract: string }>(
      ({ contract }) => html`Publication of the source of ${addressLink(contract)}`,
    ),
  },
};
