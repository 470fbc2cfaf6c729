/** What applications import as `quorate/vault`, under Node: wallets whose key is in Vault or OpenBao. */
export { createVaultKey, findVaultKey, type VaultKey } from './transit.ts';
export { Vault, type VaultOptions } from './vault.ts';
export { openVaultKeyFile, type VaultWallet, vaultKeyFile, vaultWallet } from './wallet.ts';
