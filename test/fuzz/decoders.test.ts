/**
 * Fuzzes every decoder of untrusted input with random bytes and with mutated and truncated encodings. No decoder may
 * throw or allocate much more than its input, and each accepted input must be the only encoding of its value.
 */
import { describe, expect, it } from 'vitest';
import { publicKeyOf, sha256, sign } from '#crypto';
import { genesisOf } from '../../cli/network/plan.ts';
import { createTransactionBody, operationOf, signTransaction } from '../../client/transactions/transaction.ts';
import { message as pbftMessage } from '../../consensus/bft/codec.ts';
import type { Message } from '../../consensus/bft/messages.ts';
import { sortSigners } from '../../consensus/certificate.ts';
import { pbft } from '../../consensus/pbft/core.ts';
import { below, rng } from '../../consensus/rng.ts';
import { blockId } from '../../ledger/crypto/ids.ts';
import { accountAddress } from '../../ledger/crypto/keys.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { parseGenesis } from '../../ledger/genesis/file.ts';
import { type Genesis, genesis } from '../../ledger/genesis/genesis.ts';
import { ROLES } from '../../ledger/module/operation.ts';
import { bundle, workBundle } from '../../ledger/proof/bundle.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { block } from '../../ledger/types/block.ts';
import { type Bytes, EMPTY, fromHex, toHex, utf8 } from '../../ledger/types/bytes.ts';
import { certificate } from '../../ledger/types/certificate.ts';
import { type Codec, decode, encode } from '../../ledger/types/codec.ts';
import { compactBlock, compactOf } from '../../ledger/types/compact-block.ts';
import { header } from '../../ledger/types/header.ts';
import { type ChainId, type Hash, publicKey } from '../../ledger/types/ids.ts';
import { receipt } from '../../ledger/types/receipt.ts';
import { encodeTransaction, transaction } from '../../ledger/types/transaction.ts';
import { validatorSet } from '../../ledger/types/validator.ts';
import { readEvent } from '../../modules/supply/rules/epcis/event.ts';
import { createEnvelopes } from '../../node/agreement/envelope.ts';
import { transactionBatch } from '../../node/intake/transaction-batches.ts';
import { peersAnswer } from '../../node/membership/peer-exchange.ts';
import { createFrameReader } from '../../node/network/framing.ts';
import { hello, validatorBinding } from '../../node/network/hello.ts';
import { branch, certifiedBlock, expectedCertifiedBlock, syncQuestion } from '../../node/sync/messages.ts';
import { commission, declared, pack, ship, transform } from '../modules/supply/rules/event-builders.ts';
import { ACME, amount, LOT, PALLET, SERIAL, to } from '../modules/supply/rules/ids.ts';
import { findOperation, operationKinds } from '../support/modules.ts';
import { sealed } from '../support/sealed.ts';
import { makeChain, setOf } from '../unit/ledger/proof/proof-chain.ts';
import { mineChain, workGenesis } from '../unit/ledger/proof/work-chain.ts';
import { messagesOf } from '../unit/node/network/nodes.ts';
import { mutate, randomBytes } from './mutate.ts';

const CHAIN = 'fuzzed' as ChainId;
const ROUNDS = 2_000;

const secretOf = (name: string): SecretKey => ({ type: 'ed25519', secret: sha256(utf8(name)) });
const keyOf = (name: string) => publicKeyOf(secretOf(name));

const validators = setOf({ a: 1, b: 1, c: 1, d: 1 });
const workChain = mineChain(workGenesis(), 3);
const chain = makeChain({
  chainId: CHAIN,
  length: 3,
  validators,
  changes: new Map([[1, setOf({ a: 1, b: 2, c: 1 })]]),
});
const last = chain.block(3);
const sampleBlock = { header: last.header, transactions: last.transactions };
const ID = toHex(sha256(utf8('block'))) as Hash;

const owners = ['one', 'two', 'three'].map(secretOf);
const sender = accountAddress(
  2,
  owners.map(publicKeyOf).sort((a, b) => (a < b ? -1 : 1)),
);
const payment = signTransaction(
  createTransactionBody(
    {
      chainId: CHAIN,
      sender,
      validUntil: 1_800_000_000_000,
      after: ID,
      operations: [1n, 10n ** 18n].map(each => operationOf(transfer, { token: 'QRT', to: sender, amount: each })),
    },
    length => new Uint8Array(length).fill(7),
  ),
  owners.slice(0, 2),
);

const signatures = sortSigners(
  ['a', 'b', 'c'].map(name => ({ signer: keyOf(name), signature: sign(secretOf(name), utf8('vote')) })),
);
const prepared = { view: 1, block: ID };
const MESSAGES: readonly Message[] = [
  { type: 'proposal', height: 5, view: 0, block: ID, justification: null },
  {
    type: 'proposal',
    height: 5,
    view: 2,
    block: ID,
    justification: { roundChanges: signatures.map(each => ({ ...each, prepared })), prepares: signatures },
  },
  { type: 'prepare', height: 5, view: 2 ** 32 - 1, block: ID },
  { type: 'commit', height: 2 ** 52, view: 0, block: ID },
  { type: 'round-change', height: 5, view: 2, prepared: { ...prepared, signatures } },
  { type: 'decision', height: 5, view: 2, block: ID, signatures },
  { type: 'status-request', height: 5, nonce: 2 ** 47, time: 2 ** 40 },
  { type: 'status', height: 5, nonce: 0, recorded: true },
];

const { text: genesisText, genesis: network } = genesisOf(
  {
    chainId: CHAIN,
    genesisTime: 1_700_000_000_000,
    engine: 'pbft',
    members: [
      {
        id: 'acme',
        name: 'Acme',
        roles: ROLES,
        gs1Prefixes: ['4012345'],
        accounts: [{ keys: owners.map(publicKeyOf), threshold: 2, roles: ROLES }],
      },
    ],
    tokens: [
      { symbol: 'QRT', name: 'Token', decimals: 2, admins: [sender], holders: [{ address: sender, amount: 5n }] },
    ],
  },
  ['x', 'y', 'z', 'w'].map(name => ({ node: keyOf(`node ${name}`), validator: keyOf(name) })),
);

/** Every combination of the sections that a genesis may leave out, and little else, so that mutations hit them. */
const optionalSections: readonly Genesis[] = [
  null,
  { token: 'QRT', unit: 5n, unbondingMs: 1, slashPercent: 1, rewardPpt: 0, rewards: 0n, bonds: [] },
].flatMap(staking =>
  [{}, { depth: 6 }].flatMap(own =>
    [1, 2].map(rulesVersion => ({
      ...network,
      staking,
      rulesVersion,
      consensus: { ...network.consensus, own },
      validators: [],
      members: [],
      nodes: [],
      tokens: [],
    })),
  ),
);

const helloMessage = {
  protocolVersion: 1,
  chainId: CHAIN,
  genesisId: ID,
  engine: 'pbft',
  height: 9,
  rulesVersionMax: 1,
  validator: validatorBinding(secretOf('a'), keyOf('a'), CHAIN, keyOf('node a')),
};

const samplesOf = <T>(codec: Codec<T>, ...values: readonly T[]): [Codec<unknown>, readonly Bytes[]] => [
  codec as Codec<unknown>,
  values.map(each => encode(codec, each)),
];

/** Each codec with valid encodings. */
const CODECS: Readonly<Record<string, [Codec<unknown>, readonly Bytes[]]>> = {
  transaction: samplesOf(transaction, payment, ...last.transactions),
  header: samplesOf(header, last.header, last.parent),
  block: samplesOf(block, sampleBlock, { header: last.parent, transactions: [] }),
  'compact block': samplesOf(compactBlock, compactOf(last), { header: last.parent, leaves: EMPTY }),
  certificate: samplesOf(certificate, last.certificate),
  receipt: samplesOf(receipt, ...last.receipts),
  'validator set': samplesOf(validatorSet, validators),
  hello: samplesOf(hello, helloMessage, { ...helloMessage, validator: null }),
  'consensus message': samplesOf(pbftMessage, ...MESSAGES),
  'sync question': samplesOf(
    syncQuestion,
    { type: 'range', from: 5, count: 512 },
    { type: 'block', id: ID },
    { type: 'branch', id: ID, count: 32 },
    { type: 'chunks', height: 5, index: 3, count: 300 },
  ),
  'branch of blocks': samplesOf(branch, [
    { block: sampleBlock, certificate: null },
    { block: sampleBlock, certificate: null },
  ]),
  'sync answer': samplesOf(
    certifiedBlock,
    { block: sampleBlock, certificate: last.certificate },
    { block: sampleBlock, certificate: null },
  ),
  acquaintance: samplesOf(peersAnswer, {
    height: 7,
    port: 7400,
    peers: [{ node: keyOf('node a'), host: 'north.example', port: 7400 }],
  }),
  'transaction batch': samplesOf(transactionBatch, [payment, ...last.transactions].map(encodeTransaction)),
  genesis: samplesOf(genesis, network, ...optionalSections),
  'proof bundle': [
    bundle as Codec<unknown>,
    [chain.transactionProof(3, 1), chain.stateProof(3, 'key 3'), chain.stateProof(2, 'nobody')],
  ],
  'bundle of work': [
    workBundle as Codec<unknown>,
    [workChain.transactionProof(1, 2), workChain.stateProof(2, 'key 2'), workChain.stateProof(2, 'nobody', 2)],
  ],
};

/** Yields random bytes, and mutated and truncated `samples`. Mutations may insert parts of `foreignSamples`. */
function* hostileInputs(seed: string, samples: readonly Bytes[], foreignSamples: readonly Bytes[]): Generator<Bytes> {
  const random = rng(new DataView(sha256(utf8(seed)).buffer).getBigUint64(0));
  const pickSample = (from: readonly Bytes[]) => from[below(random, from.length)]!;
  for (let i = 0; i < ROUNDS; i++) {
    yield mutate(random, pickSample(samples), pickSample(below(random, 4) === 0 ? foreignSamples : samples));
    if (i % 4 === 0) yield randomBytes(random, below(random, 200));
  }
  for (const sample of samples) for (let cut = 0; cut < Math.min(sample.length, 600); cut++) yield sample.slice(0, cut);
}

const allSamples = Object.values(CODECS).flatMap(([, samples]) => samples);

describe('decoding', () => {
  it.each([
    ['01', true, 32],
    ['0202', true, 32],
    ['0203', true, 32],
    ['0302', true, 32],
    ['0303', true, 32],
    ['0200', false, 32],
    ['0204', false, 32],
    ['03ff', false, 32],
    ['00', false, 32],
    ['0402', false, 32],
  ] as const)('accepts a public key that begins with %s: %s', (prefix, accepted, rest) => {
    const bytes = fromHex(prefix + '5a'.repeat(rest))!;
    // Hashing a header or a vote encodes its keys again. A key that can be decoded but not encoded would crash the
    // node.
    const decoded = decode(publicKey, bytes);
    expect(decoded.ok).toBe(accepted);
    if (decoded.ok) expect(toHex(encode(publicKey, decoded.value))).toBe(toHex(bytes));
    const { header: originalHeader } = sampleBlock;
    const encoded = toHex(encode(header, originalHeader));
    const changed = decode(header, fromHex(encoded.replace(originalHeader.proposer, toHex(bytes)))!);
    expect(changed.ok).toBe(accepted);
    if (changed.ok) expect(blockId(changed.value)).toMatch(/^[0-9a-f]{64}$/);
  });

  it.each(Object.entries(CODECS))(
    '%s: decodes what it encodes, and accepts only one encoding of each value',
    (name, [codec, samples]) => {
      for (const sample of samples) {
        const decoded = decode(codec, sample);
        expect(decoded.ok && toHex(encode(codec, structuredClone(decoded.value)))).toBe(toHex(sample));
      }
      let accepted = 0;
      for (const bytes of hostileInputs(name, samples, allSamples)) {
        const decoded = decode(codec, bytes);
        if (!decoded.ok) continue;
        accepted++;
        // Encode a copy, because a transaction caches the bytes from which it was decoded.
        if (toHex(encode(codec, structuredClone(decoded.value))) !== toHex(bytes))
          expect.fail(`${name}: ${toHex(bytes)}`);
      }
      expect(accepted).toBeGreaterThan(0);
    },
  );

  it('accepts only one encoding of the payload of each kind of operation', () => {
    const payloads = [...payment.body.operations.map(each => each.payload), ...allSamples.slice(0, 4)];
    for (const kind of operationKinds()) {
      const { schema } = findOperation(kind)!;
      for (const bytes of hostileInputs(kind, payloads, allSamples)) {
        const decoded = decode(schema, bytes);
        if (decoded.ok && toHex(encode(schema, decoded.value)) !== toHex(bytes))
          expect.fail(`${kind}: ${toHex(bytes)}`);
      }
    }
    expect(operationKinds().length).toBeGreaterThan(10);
  });

  it('reads the blocks of peers like the simple version', () => {
    const packing = expectedCertifiedBlock(() => true);
    let accepted = 0;
    for (const bytes of hostileInputs('packed blocks', CODECS['sync answer']![1], allSamples)) {
      const packed = decode(packing, bytes);
      const again = packed.ok && toHex(encode(certifiedBlock, packed.value));
      if (again !== (decode(certifiedBlock, bytes).ok && toHex(bytes))) expect.fail(toHex(bytes));
      if (packed.ok) accepted++;
    }
    expect(accepted).toBeGreaterThan(0);
  });

  it('opens an envelope or reports it as malformed, and never throws', () => {
    const core = { claims: () => [] } as unknown as ReturnType<typeof pbft.create>;
    const sealing = createEnvelopes(CHAIN, pbft, core);
    const samples = MESSAGES.map(each => sealed(sealing, each, secretOf('a')));
    const outcomes = new Set<string>();
    for (const bytes of hostileInputs('envelope', samples, allSamples)) {
      const opened = sealing.open(bytes);
      outcomes.add(typeof opened === 'string' ? opened : 'opened');
    }
    expect(outcomes).toEqual(new Set(['malformed', 'opened']));
  });

  it('splits a stream into the same frames however its bytes arrive', () => {
    const random = rng(7n);
    for (const bytes of hostileInputs('frames', allSamples.slice(0, 8), allSamples)) {
      const [whole, pieces] = [createFrameReader(1_000), createFrameReader(1_000)];
      const wholeMessages = messagesOf(whole, bytes);
      const pieceMessages: Bytes[] = [];
      for (let at = 0; at < bytes.length;) {
        const size = 1 + below(random, 50);
        pieceMessages.push(...messagesOf(pieces, bytes.slice(at, at + size)));
        at += size;
      }
      expect(pieceMessages).toEqual(wholeMessages);
      expect([pieces.isTooLarge, pieces.bufferedBytes]).toEqual([whole.isTooLarge, whole.bufferedBytes]);
    }
  });

  it('parses the JSON of events and genesis files, or returns an error code', () => {
    const events = [
      commission(5, [SERIAL(5)], { ilmd: { 'cbvmda:lotNumber': 'L' }, ...to(ACME) }),
      declared(ship(5, [SERIAL(1)]), { correctiveEventIDs: ['urn:uuid:2'] }),
      pack(5, PALLET(1), [SERIAL(1)], { childQuantityList: [amount(LOT('A'), 1, 'KGM')] }),
      transform(5, [SERIAL(1)], [SERIAL(9)], { transformationID: 'urn:x:t' }),
    ];
    let read = 0;
    for (const bytes of hostileInputs('events', events, events)) {
      const event = readEvent(bytes, [], 64 * 1024);
      if (event.ok) read++;
      else expect(event.error.code).toMatch(/^[A-Z][A-Z_]+$/);
    }
    expect(read).toBeGreaterThan(0);
    const files = [utf8(genesisText)];
    for (const bytes of hostileInputs('files', files, events)) {
      const parsed = parseGenesis(bytes);
      if (!parsed.ok) expect(parsed.error.code).toMatch(/^[A-Z][A-Z_]+$/);
    }
  });

  it('allocates no memory for lengths that exceed the input', () => {
    const hugeLength = Uint8Array.from([...new Array(7).fill(0xff), 0x0f]);
    const before = process.memoryUsage();
    for (const [codec, samples] of Object.values(CODECS)) {
      for (const sample of samples) {
        // Insert a huge length at every position, because any of them may be a length.
        for (let at = 0; at < Math.min(sample.length, 300); at++) {
          const bytes = Uint8Array.from([
            ...sample.subarray(0, at),
            ...hugeLength,
            ...sample.subarray(at + 1, at + 40),
          ]);
          decode(codec, bytes);
        }
      }
    }
    const { arrayBuffers, heapUsed } = process.memoryUsage();
    expect(arrayBuffers - before.arrayBuffers).toBeLessThan(64 * 1024 * 1024);
    expect(heapUsed - before.heapUsed).toBeLessThan(128 * 1024 * 1024);
  });
});
