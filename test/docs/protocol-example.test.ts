/** Recomputes the worked example in docs/protocol/example.md from its genesis and secret keys. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { publicKeyOf, sha256Hex, sign } from '#crypto';
import { MODULES } from '../../app/rules.ts';
import { operationOf, signTransaction } from '../../client/transactions/transaction.ts';
import { buildBlock, sourceOf } from '../../ledger/build.ts';
import { transactionSigningBytes } from '../../ledger/crypto/ids.ts';
import { accountAddress, publicKeyText } from '../../ledger/crypto/keys.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { genesisBlock } from '../../ledger/genesis/block.ts';
import { parseGenesis } from '../../ledger/genesis/file.ts';
import { genesis as genesisCodec, genesisId, rulesOf } from '../../ledger/genesis/genesis.ts';
import { verifyCertificate } from '../../ledger/proof/certificate.ts';
import { treeFrom, treeRoot } from '../../ledger/state/tree.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { address } from '../../ledger/types/address.ts';
import { block as blockCodec } from '../../ledger/types/block.ts';
import { type Bytes, concatBytes, EMPTY, fromHex, toHex, utf8 } from '../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT, certificate as certificateCodec, votePayload } from '../../ledger/types/certificate.ts';
import { encode } from '../../ledger/types/codec.ts';
import { tagPrefix } from '../../ledger/types/domain-tags.ts';
import { header as headerCodec } from '../../ledger/types/header.ts';
import { receipt as receiptCodec } from '../../ledger/types/receipt.ts';
import { runToCompletion } from '../../ledger/types/support/coroutine.ts';
import { encodeTransaction, leafOf, signatures, transactionBody } from '../../ledger/types/transaction.ts';
import { validatorSet } from '../../ledger/types/validator.ts';
import { proveTransaction } from '../unit/ledger/proof/transaction-proof.ts';

const document = readFileSync(join(import.meta.dirname, '../../docs/protocol/example.md'), 'utf8');

/** The content of the document: the hex dumps without comments, and the rows of the tables. */
const blocks = Object.fromEntries(
  [...document.matchAll(/^```hex ([\w-]+)\n([\s\S]*?)^```$/gm)].map(([, name, text]) => [
    name!,
    text!.replace(/ {2}.*$/gm, '').replace(/\s/g, ''),
  ]),
);
blocks.proof = blocks.proof!.replace(/⟨([\w-]+)⟩/g, (_, name) => blocks[name]!);
const rows = Object.fromEntries(
  [...document.matchAll(/^\| ([^|]+) \| `([^`]+)` \|$/gm)].map(([, name, value]) => [name!, value!]),
);

const keyOf = (byte: number): SecretKey => ({ type: 'ed25519', secret: new Uint8Array(32).fill(byte) });
const [validator, alice, bob] = [keyOf(1), keyOf(2), keyOf(3)];

function compute() {
  const file = parseGenesis(utf8(/^```json\n([\s\S]*?)^```$/m.exec(document)![1]!));
  if (!file.ok) throw new Error(file.error.message);
  const genesis = file.value;
  const { chainId } = genesis;
  const [from, to] = [alice, bob].map(each => accountAddress(1, [publicKeyOf(each)])) as [never, never];
  const payload = { token: 'QRT', to, amount: 1250n };
  const transaction = signTransaction(
    {
      chainId,
      sender: from,
      validUntil: genesis.genesisTime + 300_000,
      salt: utf8('saltsalt'),
      after: null,
      operations: [operationOf(transfer, payload)],
    },
    [alice],
  );
  const origin = genesisBlock(genesis).state;
  const request = {
    parent: origin.id,
    time: genesis.genesisTime + 1_000,
    proposer: publicKeyOf(validator),
    seal: EMPTY,
  };
  const { block, executed, state } = runToCompletion(
    buildBlock(rulesOf(genesis, MODULES), origin, sourceOf([transaction]), request),
  );
  const commit = votePayload('quorate/pbft/commit/1', chainId, 1, 0, block.id);
  const certificate = {
    height: 1,
    block: block.id,
    view: 0,
    phase: 1,
    signatures: [{ index: 0, signature: sign(validator, commit) }],
  };
  expect(verifyCertificate(block.header, block.id, certificate, origin.validators, BYZANTINE_COMMIT)).toEqual({
    ok: true,
    value: undefined,
  });
  const hashed = concatBytes(tagPrefix('quorate/validators/1', chainId), encode(validatorSet, origin.validators));
  expect(sha256Hex(hashed)).toBe(state.header.nextValidatorsHash);
  const evidence = {
    engine: 'pbft',
    rule: BYZANTINE_COMMIT,
    validators: origin.validators,
    origin: origin.header,
    ancestry: () => [],
    changes: [],
    target: { header: block.header, parent: origin.header, certificate },
  };
  const proof = proveTransaction(evidence, [transaction], executed.receipts, 0);
  return {
    rows: {
      'key of the validator': publicKeyText(publicKeyOf(validator)),
      'key of the sender': publicKeyText(publicKeyOf(alice)),
      'key of the recipient': publicKeyText(publicKeyOf(bob)),
      'address of the sender': from,
      'address of the recipient': to,
      'genesis id': genesisId(genesis),
      'id of block 0': origin.id,
      'transaction id': transaction.id,
      'leaf of the transactions root': toHex(leafOf(transaction)),
      'id of block 1': block.id,
    },
    blocks: {
      genesis: toHex(encode(genesisCodec, genesis)),
      'header-of-block-0': toHex(encode(headerCodec, origin.header)),
      sender: toHex(encode(address, from)),
      payload: toHex(encode(transfer.schema, payload)),
      body: toHex(encode(transactionBody, transaction.body)),
      'signed-by-the-sender': toHex(transactionSigningBytes(chainId, transaction.id)),
      signatures: toHex(encode(signatures, transaction.signatures)),
      receipt: toHex(encode(receiptCodec, executed.receipts[0]!)),
      header: toHex(encode(headerCodec, state.header)),
      'validator-set': toHex(hashed),
      'signed-by-the-validator': toHex(commit),
      certificate: toHex(encode(certificateCodec, certificate)),
      proof: toHex(proof),
    },
    origin,
    whole: { transaction: toHex(encodeTransaction(transaction)), block: toHex(encode(blockCodec, block)) },
  };
}

test('every id and byte of the worked example matches the code', () => {
  const computed = compute();
  expect(rows).toEqual(computed.rows);
  expect(blocks).toEqual(computed.blocks);
});

test('the entries of the worked example are the state of block 0', () => {
  const { origin, rows } = compute();
  const dump = /^```text state-of-block-0\n([\s\S]*?)^```$/m.exec(document)![1]!;
  const entries = dump
    .replaceAll('⟨sender⟩', rows['address of the sender'])
    .split(/\n(?=\S+ {2})/)
    .map((entry): [string, Bytes] => {
      const [first, ...more] = entry.trim().split('\n');
      const [value, key] = first!.split(/ {2,}/);
      return [key!, fromHex([value, ...more].join(''))!];
    });
  expect(treeRoot(treeFrom(entries))).toBe(origin.header.stateRoot);
});

test('a transaction consists of body and signatures, a block of header and list of transactions', () => {
  const { whole } = compute();
  expect(whole.transaction).toBe(`${blocks.body}${blocks.signatures}`);
  expect(whole.block).toBe(`${blocks.header}01${whole.transaction}`);
});
