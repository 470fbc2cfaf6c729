/** What applications import as `quorate/vault`, under Node: wallets whose key is in Vault or OpenBao. */
export {
  createVaultKey,
  findVaultKey,
  openVaultKeyFile,
  type VaultKey,
  type VaultWallet,
  vaultKeyFile,
  vaultWallet,
} from './transit.ts';
export { Vault, type VaultOptions } from './vault.ts';
