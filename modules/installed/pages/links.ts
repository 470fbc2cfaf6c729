import { encode, type Html, link, pageUrl, shortId } from '../../../explorer/module.ts';

export const moduleUrl = (name: string): string => `/module/${encode(name)}`;
export const bundleUrl = (hash: string): string => `/bundle/${encode(hash)}`;

/** `form` is that of the keys of an entry. */
export const entriesUrl = (name: string, form: string, cursor: string | null = null): string =>
  pageUrl(`${moduleUrl(name)}/entries`, { form, cursor });

export const moduleLink = (name: string): Html => link(moduleUrl(name), name);
export const bundleLink = (hash: string): Html => link(bundleUrl(hash), shortId(hash));
