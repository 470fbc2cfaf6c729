/** Links to the pages of keys and folders. */
import { type Html, link, type Part, pageUrl } from '../../../explorer/module.ts';

export const keyUrl = (name: string): string => pageUrl('/key', { name });
/** The page with the keys that begin with `path`, which ends in `/`. */
export const folderUrl = (path: string): string => pageUrl('/keys', { in: path });

export const keyLink = (name: string, shown: string = name): Html => link(keyUrl(name), shown);
export const folderLink = (path: string, shown: string = path): Html => link(folderUrl(path), shown);
/** A key as links to each of its folders, followed by the rest of its name. */
export const pathLinks = (path: string): Part =>
  [...path.matchAll(/[^/]*\/|[^/]+$/g)].map(({ 0: name, index }) =>
    name.endsWith('/') ? folderLink(path.slice(0, index) + name, name) : name,
  );
