/** What applications import as `quorate`. Each module has an entry of its own, such as `quorate/tokens`. */

export { accountAddress, parsePublicKey, publicKeyText } from '../ledger/crypto/keys.ts';
export { parseGenesis } from '../ledger/genesis/file.ts';
export { verifyProof } from '../ledger/proof/proof.ts';
export { type TrustedGenesis, trustedGenesis } from '../ledger/proof/trusted-genesis.ts';
export { type Address, isAddress } from '../ledger/types/address.ts';
export { type Fault, FaultError, type Result, unwrap } from '../ledger/types/errors.ts';
export { isChainId, isHash, isMemberId, type MemberId } from '../ledger/types/ids.ts';
export type { IdentifiedTransaction, Operation } from '../ledger/types/transaction.ts';
export { withIdempotencyNames } from '../modules/kv/client/event-names.ts';
export { once, onceValue } from '../modules/kv/client/idempotency.ts';
export { followKeys } from '../modules/kv/client/key-stream.ts';
export { acquireLock, tryAcquireLock } from '../modules/kv/client/lock.ts';
export { verifyValue } from '../modules/kv/client/proof.ts';
export { sendOperations } from '../modules/kv/client/send.ts';
export { concealFields, type EventDisclosures } from '../modules/supply/client/conceal.ts';
export { parseDisclosure } from '../modules/supply/client/disclosure.ts';
export { captureOperations } from '../modules/supply/client/epcis.ts';
export { recordEvents } from '../modules/supply/client/record-events.ts';
export { disclosedFields, revealFields } from '../modules/supply/client/reveal.ts';
export type { FinalReceipt, Methods, Topics } from './api.ts';
export { verifyTransactionProof } from './proofs/proof.ts';
export { verifyBalance } from './proofs/state-proof.ts';
export { followAccount, readAccount } from './reading/account-stream.ts';
export { balanceDirection } from './reading/balance-change.ts';
export { blocksFrom } from './reading/block-stream.ts';
export { everyItem } from './reading/pages.ts';
export type { AuthToken } from './rpc/node-url.ts';
export { type Rpc, rpcClient } from './rpc/rpc.ts';
export { subscribe } from './rpc/subscribe.ts';
export { formatAmount, parseAmount } from './text/amount.ts';
export { decodeText } from './text/decode-text.ts';
export { refusalText } from './transactions/refusals.ts';
export { submitUntilFinal, waitUntilFinal } from './transactions/submit.ts';
export { submitMany } from './transactions/submit-many.ts';
export {
  createTransactionBody,
  operationOf,
  payloadsOf,
  signOperations,
  validUntilOf,
} from './transactions/transaction.ts';
export { fromBase64, parseTransactionFile, toBase64, transactionFile } from './transactions/transaction-file.ts';
export { randomBytes } from './wallet/entropy.ts';
export { addHardwareSignature, bytesToSign, ecdsaPublicKey } from './wallet/hardware-key.ts';
export { decryptKeys, encryptKeys } from './wallet/key-file.ts';
export { signMessage, verifyMessage } from './wallet/message.ts';
export { generateMnemonic } from './wallet/mnemonic.ts';
export type { ExternalKey, Signatory } from './wallet/signing-key.ts';
export { type Wallet, walletFromMnemonic } from './wallet/wallet.ts';
