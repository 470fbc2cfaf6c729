/** Decodes what clients send. The only exception is {@link MalformedError}. */
import type { AclEntry } from '../../rules/tree.ts';
import { JuteReader, MalformedError } from './jute.ts';
import { OPCODES, type OpName } from './protocol.ts';

export interface Connect {
  readonly lastZxid: number;
  readonly timeoutMs: number;
  /** Null for a new session. */
  readonly session: string | null;
  readonly password: Buffer;
}

export function decodeConnect(frame: Buffer): Connect {
  const reader = new JuteReader(frame);
  if (reader.int() !== 0) throw new MalformedError();
  const lastZxid = reader.long();
  const timeoutMs = reader.int();
  const session = reader.id();
  const password = reader.buffer();
  return { lastZxid, timeoutMs, session: /^0+$/.test(session) ? null : session, password: password ?? Buffer.of() };
}

const aclOf = (reader: JuteReader): AclEntry[] =>
  reader.list(() => ({ permissions: reader.int(), identity: `${reader.text()}:${reader.text()}` }));

const creation = (reader: JuteReader) => ({
  path: reader.text(),
  data: reader.buffer(),
  acl: aclOf(reader),
  flags: reader.int(),
});
const versioned = (reader: JuteReader) => ({ path: reader.text(), version: reader.int() });

const WRITES = {
  create: creation,
  create2: creation,
  createContainer: creation,
  createTtl: (reader: JuteReader) => ({ ...creation(reader), ttlMs: reader.long() }),
  delete: versioned,
  check: versioned,
  setData: (reader: JuteReader) => ({ path: reader.text(), data: reader.buffer(), version: reader.int() }),
  setAcl: (reader: JuteReader) => ({ path: reader.text(), acl: aclOf(reader), version: reader.int() }),
};

const path = (reader: JuteReader) => ({ path: reader.text(), isWatching: false });
const watched = (reader: JuteReader) => ({ path: reader.text(), isWatching: reader.bool() });

const READS = {
  exists: watched,
  getData: watched,
  getChildren: watched,
  getChildren2: watched,
  getAcl: path,
  getAllChildrenNumber: path,
};

type Decoders = Readonly<Partial<Record<OpName, (reader: JuteReader) => object>>>;
type Decoded<D extends Decoders> = {
  [Op in keyof D]: { readonly op: Op } & (D[Op] extends (reader: JuteReader) => infer Fields
    ? Readonly<Fields>
    : never);
}[keyof D];

export type Write = Decoded<typeof WRITES>;
export type Read = Decoded<typeof READS>;

const NAMES = new Map(Object.entries(OPCODES).map(([name, code]) => [code as number, name as OpName]));

/** Null if the opcode is not one of these. */
function decodeWith<D extends Decoders>(decoders: D, opcode: number, reader: JuteReader): Decoded<D> | null {
  const op = NAMES.get(opcode);
  const decode = op && decoders[op];
  return decode ? ({ op, ...decode(reader) } as Decoded<D>) : null;
}

function stepsOf<D extends Decoders>(decoders: D, reader: JuteReader): Decoded<D>[] {
  const steps: Decoded<D>[] = [];
  for (;;) {
    const opcode = reader.int();
    const isDone = reader.bool();
    // The error code, which only an answer uses.
    reader.int();
    if (isDone) return steps;
    const step = decodeWith(decoders, opcode, reader);
    if (step === null) throw new MalformedError();
    steps.push(step);
  }
}

const nothing = () => ({});
const typed = (reader: JuteReader) => ({ path: reader.text(), type: reader.int() });
/** The paths of each kind of watch. */
const watches = (kinds: number) => (reader: JuteReader) => ({
  zxid: reader.long(),
  paths: Array.from({ length: kinds }, () => reader.list(() => reader.text())),
});

const REQUESTS = {
  ...WRITES,
  ...READS,
  multi: (reader: JuteReader) => ({ steps: stepsOf(WRITES, reader) }),
  multiRead: (reader: JuteReader) => ({ steps: stepsOf(READS, reader) }),
  sync: path,
  getEphemerals: path,
  auth: (reader: JuteReader) => ({ type: reader.int(), scheme: reader.text(), credentials: reader.buffer() }),
  addWatch: typed,
  checkWatches: typed,
  removeWatches: typed,
  setWatches: watches(3),
  setWatches2: watches(5),
  ping: nothing,
  whoAmI: nothing,
  closeSession: nothing,
};

export type Request = Decoded<typeof REQUESTS>;

export const isWrite = (request: Request): request is Write => request.op in WRITES;

/** The request is null if it is of a kind that is not served. */
export function decodeRequest(frame: Buffer): { readonly xid: number; readonly request: Request | null } {
  const reader = new JuteReader(frame);
  return { xid: reader.int(), request: decodeWith(REQUESTS, reader.int(), reader) };
}
