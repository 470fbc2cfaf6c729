/** What applications import as `quorate/collections`. Documents are in `quorate/documents`. */
export { anchor } from '../rules/anchor.ts';
export type { Quorum } from '../rules/collection.ts';
export type { Disclosure } from '../rules/disclosure.ts';
export { consent, create, createWithFolders } from '../rules/membership.ts';
export { type CollectionClient, collectionClient } from './collection.ts';
export { verifyVersionProof } from './proof.ts';
export type { VersionInfo } from './versions.ts';
