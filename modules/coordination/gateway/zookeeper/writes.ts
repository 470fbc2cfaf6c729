/** Sends writes to the ledger. Running them again on the replica gives their replies. */
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { type Fault, FaultError } from '../../../../ledger/types/errors.ts';
import { applyStep, type Caller, MULTI_STEPS_MAX, multi, type TreeStep } from '../../rules/multi.ts';
import { TTL_MS_MAX } from '../../rules/records.ts';
import {
  ACL_ENTRIES_MAX,
  type AclEntry,
  ALL_PERMISSIONS,
  ANYONE,
  IDENTITY_BYTES_MAX,
  isPath,
  nodeAt,
  PERMISSIONS,
  type TreeNode,
} from '../../rules/tree.ts';
import type { Backend } from '../namespace/gateway.ts';
import { changesConfig } from './config-node.ts';
import type { Jute } from './jute.ts';
import { END_OF_MULTI, type ErrorName, failedStep, OPCODES, type Reply, statOf } from './protocol.ts';
import type { Write } from './requests.ts';

/** By the codes of declined requests, and of faults. Any other fault ends the connection: the outcome is unknown. */
const ERROR_NAMES: Readonly<Record<string, ErrorName>> = {
  INVALID_REQUEST: 'badArguments',
  TOO_LARGE: 'badArguments',
  NAMESPACE_FULL: 'quotaExceeded',
  OVER_BUDGET: 'quotaExceeded',
  NO_KEY: 'noNode',
  PATH_EXISTS: 'nodeExists',
  NODE_NOT_EMPTY: 'notEmpty',
  EPHEMERAL_PARENT: 'noChildrenForEphemerals',
  OTHER_VERSION: 'badVersion',
  ACL_DENIES: 'noAuth',
  KEY_LEASED: 'noAuth',
  NOT_A_WRITER: 'noAuth',
  NO_LEASE: 'sessionExpired',
  LEASE_MOVED: 'sessionMoved',
};

/** By the flags of a creation: its mode, whether it is sequential, and whether it has a time to live. */
const MODES = [
  ['persistent', false, false],
  ['ephemeral', false, false],
  ['persistent', true, false],
  ['ephemeral', true, false],
  ['container', false, false],
  ['persistent', false, true],
  ['persistent', true, true],
] as const;

/** The scheme `auth` stands for the identities of the connection. Null if the list is not valid. */
function aclOf(given: readonly AclEntry[], identities: readonly string[]): AclEntry[] | null {
  const entries = new Map<string, AclEntry>();
  for (const entry of given) {
    const named = entry.identity.startsWith('auth:') ? identities : [entry.identity];
    const isValid = (each: string): boolean =>
      each === ANYONE || (/^digest:[^:]*:[^:]+$/.test(each) && utf8(each).length <= IDENTITY_BYTES_MAX);
    if (named.length === 0 || !named.every(isValid)) return null;
    const permissions = entry.permissions & ALL_PERMISSIONS;
    for (const identity of named) entries.set(`${permissions} ${identity}`, { permissions, identity });
  }
  return entries.size === 0 || entries.size > ACL_ENTRIES_MAX ? null : [...entries.values()];
}

/** Gateways enforce access control lists, but the ledger shows them and the data to all. */
const PUBLIC_ACL: Fault = {
  code: 'ACL_IS_PUBLIC',
  message:
    'a client was refused, as no ACL hides data from other members, and they would see the digest of its password',
  hint: 'use ACLs that let world:anyone read, and name nobody else; or accept that with --allow-public-acls',
};

const hidesData = (acl: readonly AclEntry[]): boolean =>
  !acl.some(({ identity, permissions }) => identity === ANYONE && (permissions & PERMISSIONS.read) !== 0);

const hasDigest = (acl: readonly AclEntry[]): boolean => acl.some(({ identity }) => identity !== ANYONE);

function stepOf(write: Write, identities: readonly string[]): TreeStep | ErrorName {
  const { path } = write;
  const acl = 'acl' in write ? aclOf(write.acl, identities) : [];
  if ('flags' in write) {
    const [mode, isSequential, hasTtl] = MODES[write.flags] ?? [];
    const ttlMs = 'ttlMs' in write ? write.ttlMs : null;
    const isTtlValid = hasTtl ? ttlMs !== null && ttlMs > 0 && ttlMs <= TTL_MS_MAX : ttlMs === null;
    if (mode === undefined || !isTtlValid || !isPath(isSequential ? `${path}0000000000` : path)) return 'badArguments';
    return acl === null ? 'invalidAcl' : { type: 'create', path, data: write.data, acl, mode, isSequential, ttlMs };
  }
  if (!isPath(path)) return 'badArguments';
  // No node has a version below -1, nor one that high.
  const version = write.version === -1 ? null : write.version < 0 ? Number.MAX_SAFE_INTEGER : write.version;
  if (write.op === 'setData') return { type: 'setData', path, data: write.data, version };
  if (write.op === 'setAcl') return acl === null ? 'invalidAcl' : { type: 'setAcl', path, acl, version };
  return { type: write.op, path, version };
}

/** Refuses what must not reach the ledger, which records declined requests too. */
function checkedStep(backend: Backend, write: Write, identities: readonly string[]): TreeStep | ErrorName {
  const { namespace, options, onFault } = backend;
  const step = stepOf(write, identities);
  if (typeof step === 'string') return step;
  if (changesConfig(step)) return 'noAuth';
  if (options.allowPublicAcls) return step;
  if ('acl' in step && (hidesData(step.acl) || hasDigest(step.acl))) {
    onFault(PUBLIC_ACL);
    return 'invalidAcl';
  }
  const node = step.type === 'setData' ? nodeAt(namespace.replica.at(), step.path) : null;
  if (node === null || !hidesData(node.acl)) return step;
  onFault(PUBLIC_ACL);
  return 'noAuth';
}

function bodyOf({ op }: Write, node: TreeNode): readonly Jute[] {
  if (op === 'delete' || op === 'check') return [];
  if (op === 'create') return [node.path];
  return op === 'setData' || op === 'setAcl' ? [statOf(node)] : [node.path, statOf(node)];
}

/** The ledger declines a request that comes to this step. */
const FAILING: TreeStep = { type: 'check', path: '', version: null };

/** `step` is null if the request has failed as a whole. */
type Failure = { readonly error: ErrorName; readonly step: number | null };

/** Sends before it first waits, so that the writes of a session keep their order. */
async function run(
  backend: Backend,
  { session, identities }: Caller,
  writes: readonly Write[],
): Promise<(readonly Jute[])[] | Failure> {
  if (writes.length > MULTI_STEPS_MAX) return { error: 'badArguments', step: null };
  const { namespace, keeper, options } = backend;
  // They are the digests of passwords.
  const caller = { session, identities: options.allowPublicAcls ? identities : [] };
  const checked = writes.map(write => checkedStep(backend, write, identities));
  const refused = checked.findIndex(step => typeof step === 'string');
  if (refused === 0) return { error: checked[0] as ErrorName, step: 0 };
  // The reply names the first step that fails, and only the ledger knows that of those before the refused one.
  const steps = (refused < 0 ? checked : [...checked.slice(0, refused), FAILING]) as TreeStep[];
  try {
    const outcome = await namespace.send(multi, { ...caller, keeper: keeper.id, steps }, { order: session! });
    const { decline } = outcome;
    if (decline !== null) {
      const isRefused = decline.step === refused;
      const error = isRefused ? (checked[refused] as ErrorName) : (ERROR_NAMES[decline.code] ?? 'noAuth');
      if (decline.code === 'ACL_DENIES' && identities.length > caller.identities.length) backend.onFault(PUBLIC_ACL);
      return { error, step: error.startsWith('session') ? null : decline.step };
    }
    const draft = namespace.draftBefore(outcome);
    return steps.map((step, at) => bodyOf(writes[at]!, applyStep(draft, caller, step) as TreeNode));
  } catch (error) {
    const name = error instanceof FaultError ? ERROR_NAMES[error.code] : undefined;
    if (name === undefined) throw error;
    return { error: name, step: null };
  }
}

export async function writeOne(backend: Backend, caller: Caller, write: Write): Promise<Reply> {
  const result = await run(backend, caller, [write]);
  return 'error' in result ? result.error : result[0]!;
}

export async function writeMany(backend: Backend, caller: Caller, writes: readonly Write[]): Promise<Reply> {
  const result = await run(backend, caller, writes);
  if (!('error' in result)) {
    const opcodeOf = ({ op }: Write): number =>
      OPCODES[op === 'createContainer' || op === 'createTtl' ? 'create2' : op];
    return [writes.map((write, at) => [opcodeOf(write), false, 0, result[at]!]), END_OF_MULTI];
  }
  const { error, step } = result;
  if (step === null) return error;
  return [
    writes.map((_, at) => failedStep(at < step ? 'ok' : at === step ? error : 'runtimeInconsistency')),
    END_OF_MULTI,
  ];
}
