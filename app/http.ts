/** The parts of the HTTP gateway, in the order of its OpenAPI document. */

import { eventsHttp } from '../gateways/http/events.ts';
import type { ModuleHttp } from '../gateways/http/module.ts';
import { collectionsHttp } from '../modules/collections/http/module.ts';
import { evmHttp } from '../modules/evm/http/module.ts';
import { installedHttp } from '../modules/installed/http/module.ts';
import { fetchPublishedAbi } from '../modules/sources/client/published-abi.ts';
import { sourcesHttp } from '../modules/sources/http/module.ts';

export const MODULE_HTTP: readonly ModuleHttp[] = [
  evmHttp(fetchPublishedAbi),
  sourcesHttp,
  installedHttp,
  eventsHttp,
  collectionsHttp,
];
