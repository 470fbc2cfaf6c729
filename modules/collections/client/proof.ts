/** The proof of a version: the version with its body, and a proof of the ledger that its author has anchored it. */
import { verifyBundle } from '../../../client/proofs/proof.ts';
import { objectOf } from '../../../client/rpc/untrusted-json.ts';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import { fromBase64 } from '../../../ledger/module/json.ts';
import type { TrustedGenesis } from '../../../ledger/proof/trusted-genesis.ts';
import type { VerifiedProof } from '../../../ledger/proof/verdict.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { type Bytes, EMPTY } from '../../../ledger/types/bytes.ts';
import { decode, encode } from '../../../ledger/types/codec.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Hash, MemberId, Millis } from '../../../ledger/types/ids.ts';
import { isSigned } from '../protocol/versions.ts';
import { anchors } from '../rules/collection.ts';
import { anchorByAuthor, type Disclosure } from '../rules/disclosure.ts';
import { version as codec, idOf, isBodyOf, type Kind, valueIn } from '../rules/version.ts';
import type { ReplicaNode } from './replica-node.ts';
import { fetchBody, type VersionInfo } from './versions.ts';

const TYPE = 'quorate/version-proof/1';

/** In base64. */
interface ProofFile {
  readonly bundle: string;
  readonly version: string;
  readonly body: string;
}

export interface ProvedVersion {
  readonly id: Hash;
  readonly collection: string;
  readonly key: string;
  readonly kind: Kind;
  readonly author: Address;
  readonly member: MemberId;
  /** As its author states it. */
  readonly time: Millis;
  /** By the ledger: the version existed then. */
  readonly anchoredAt: Millis;
  readonly value: Bytes;
}

async function fetchAnchored(node: ReplicaNode, info: VersionInfo): Promise<Result<Disclosure, Fault>> {
  const anchored = await node.rpc.call('state_get', { key: anchors.path(info.author, info.id) });
  if (!anchored.ok && anchored.error.code !== 'NOT_FOUND') return anchored;
  if (!anchored.ok || anchored.value.value === null)
    return err({
      code: 'NOT_ANCHORED',
      message: `the version ${info.id} is not anchored`,
      hint: 'its author can anchor it',
    });
  const body = await fetchBody(node, info);
  return body.ok ? ok({ version: encode(codec, info.signed), body: body.value }) : body;
}

/** Refuses what the ledger would, because a transaction that fails shows its value too. */
export async function makeDisclosure(node: ReplicaNode, info: VersionInfo): Promise<Result<Disclosure, Fault>> {
  if (info.kind === 'value') return fetchAnchored(node, info);
  return err({
    code: 'NOT_A_VALUE',
    message: `the version ${info.id} is a deletion or belongs to a document`,
    hint: 'put what is to be disclosed under a key of its own, and anchor that',
  });
}

export async function makeProof(node: ReplicaNode, info: VersionInfo): Promise<Result<string, Fault>> {
  const anchored = await fetchAnchored(node, info);
  if (!anchored.ok) return anchored;
  const proof = await node.rpc.call('state_getProof', { key: anchors.path(info.author, info.id) });
  if (!proof.ok) return proof;
  const file: ProofFile = {
    bundle: proof.value.bundle,
    version: toBase64(anchored.value.version),
    body: toBase64(anchored.value.body),
  };
  return ok(`${JSON.stringify({ type: TYPE, ...file }, null, 2)}\n`);
}

/** Returns null for any other text. */
export function parseProofFile(text: string): ProofFile | null {
  try {
    const { type, bundle, version, body } = objectOf(JSON.parse(text));
    return type === TYPE ? { bundle: String(bundle), version: String(version), body: String(body) } : null;
  } catch {
    return null;
  }
}

const invalid = (what: string) =>
  err({
    code: 'PROOF_OF_OTHER',
    message: `the proof is not valid: ${what}`,
    hint: 'get a new one: quorate collection proof',
  });

/** `verified` is what the bundle of the file proves. */
export function provedVersion(file: ProofFile, { chainId, claim }: VerifiedProof): Result<ProvedVersion, Fault> {
  const version = decode(codec, fromBase64(file.version) ?? EMPTY);
  const body = fromBase64(file.body);
  if (!version.ok || !isSigned(chainId, version.value)) return invalid('the version is not signed');
  const { header } = version.value;
  if (body === null || !isBodyOf(header, body)) return invalid('the value is not the one that was signed');
  const { collection, key, kind, author, time } = header;
  const id = idOf(chainId, header);
  const proved: StateReader = { get: path => (claim.type === 'state' && claim.key === path ? claim.value : null) };
  const anchor = anchorByAuthor(proved, header, id);
  if (anchor === null) return invalid('its author has not anchored the version');
  const value = valueIn(body);
  return ok({ id, collection, key, kind, author, member: anchor.member, time, anchoredAt: anchor.time, value });
}

/** Checks the text of a proof file without a node. */
export function verifyVersionProof(text: string, genesis: TrustedGenesis): Result<ProvedVersion, Fault> {
  const file = parseProofFile(text);
  if (file === null) return invalid('it is no proof of a version');
  const verified = verifyBundle(file.bundle, genesis);
  return verified.ok ? provedVersion(file, verified.value) : verified;
}
