/** What applications import as `quorate`. Each module has an entry of its own, such as `quorate/tokens`. */

export type { FinalReceipt, Methods, Topics } from '../client/api.ts';
export { withIdempotencyNames } from '../client/idempotency/event-names.ts';
export { once, onceValue } from '../client/idempotency/idempotency.ts';
export { verifyBalance } from '../client/proofs/state-proof.ts';
export { followAccount, readAccount } from '../client/reading/account-stream.ts';
export { balanceDirection } from '../client/reading/balance-change.ts';
export { blocksFrom } from '../client/reading/block-stream.ts';
export { everyItem } from '../client/reading/pages.ts';
export type { AuthToken } from '../client/rpc/node-url.ts';
export type { Rpc } from '../client/rpc/rpc.ts';
export { subscribe } from '../client/rpc/subscribe.ts';
export { formatAmount, parseAmount } from '../client/text/amount.ts';
export { decodeText } from '../client/text/decode-text.ts';
export { refusalText } from '../client/transactions/refusals.ts';
export { sendOperations } from '../client/transactions/send.ts';
export { submitUntilFinal, waitUntilFinal } from '../client/transactions/submit.ts';
export { submitMany } from '../client/transactions/submit-many.ts';
export {
  createTransactionBody,
  operationOf,
  payloadsOf,
  signOperations,
  validUntilOf,
} from '../client/transactions/transaction.ts';
export { parseTransactionFile, toBase64, transactionFile } from '../client/transactions/transaction-file.ts';
export { randomBytes } from '../client/wallet/entropy.ts';
export { addHardwareSignature, bytesToSign, ecdsaPublicKey } from '../client/wallet/hardware-key.ts';
export { decryptKeys, encryptKeys } from '../client/wallet/key-file.ts';
export { signMessage, verifyMessage } from '../client/wallet/message.ts';
export { generateMnemonic } from '../client/wallet/mnemonic.ts';
export type { ExternalKey, Signatory } from '../client/wallet/signing-key.ts';
export { type Wallet, walletFromMnemonic } from '../client/wallet/wallet.ts';
export { accountAddress, parsePublicKey, publicKeyText } from '../ledger/crypto/keys.ts';
export { parseGenesis } from '../ledger/genesis/file.ts';
export { fromBase64 } from '../ledger/module/json.ts';
export { verifyProof } from '../ledger/proof/proof.ts';
export { type TrustedGenesis, trustedGenesis } from '../ledger/proof/trusted-genesis.ts';
export { type Address, isAddress } from '../ledger/types/address.ts';
export { type Fault, FaultError, type Result, unwrap } from '../ledger/types/errors.ts';
export { isChainId, isHash, isMemberId, type MemberId } from '../ledger/types/ids.ts';
export type { IdentifiedTransaction, Operation } from '../ledger/types/transaction.ts';
export { followKeys } from '../modules/kv/client/key-stream.ts';
export { acquireLock, tryAcquireLock } from '../modules/kv/client/lock.ts';
export { verifyValue } from '../modules/kv/client/proof.ts';
export { concealFields, type EventDisclosures } from '../modules/supply/client/conceal.ts';
export { parseDisclosure } from '../modules/supply/client/disclosure.ts';
export { captureOperations } from '../modules/supply/client/epcis.ts';
export { recordEvents } from '../modules/supply/client/record-events.ts';
export { disclosedFields, revealFields } from '../modules/supply/client/reveal.ts';
export { rpcClient, verifyTransactionProof } from './client.ts';
