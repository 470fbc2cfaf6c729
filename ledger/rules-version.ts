/**
 * The latest version of the ledger's rules that this release can execute. The rules decide what a transaction does,
 * what its receipt says, and which blocks are valid. Every node must apply the same ones, so a change of them needs a
 * new version, and this release must still execute all earlier ones: CONTRIBUTING.md, "Changing the ledger's rules".
 */
export const RULES_VERSION_MAX = 7;
