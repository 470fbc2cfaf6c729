import type { ModuleApi } from '../../../node/module.ts';
import { publishedMethods } from './published.ts';
import { decodingMethods, viewMethods } from './reading.ts';

export const sourcesApi: ModuleApi = {
  name: 'sources',
  methods: ports => [...publishedMethods(ports), ...decodingMethods(ports), ...viewMethods(ports)],
};
