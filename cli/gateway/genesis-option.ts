/** The option with which gateways and exports are told their network. */

export interface GenesisOptions {
  /** The path of a genesis.json, or its id. */
  readonly genesis?: string | undefined;
}

export const GENESIS_OPTION = [
  '--genesis <file|id>',
  'work only with the network of this genesis.json, or of this genesis id (default: that of earlier runs)',
] as const;
