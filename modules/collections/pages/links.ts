import { encode, type Html, link, shortId } from '../../../explorer/module.ts';

export const collectionUrl = (name: string): string => `/collection/${encode(name)}`;
export const anchorUrl = (version: string): string => `/anchor/${encode(version)}`;

export const collectionLink = (name: string): Html => link(collectionUrl(name), name);
export const versionLink = (version: string): Html => link(anchorUrl(version), shortId(version));
