/**
 * The messages of a network whose engine can change. Those of the engine in genesis are sent as they are, and those of
 * a later one with their epoch.
 */
import { type Bytes, concatBytes } from '../../ledger/types/bytes.ts';
import { type Codec, encode, struct, union } from '../../ledger/types/codec.ts';
import { type Tag, tagPrefix } from '../../ledger/types/domain-tags.ts';
import { type Epoch, epoch } from '../../ledger/types/epoch.ts';
import { type ChainId, type Height, height } from '../../ledger/types/ids.ts';
import type { CoreModule } from '../core.ts';

/** Tells a node of an earlier epoch to fetch blocks. It promises nothing. */
export interface Moved {
  readonly type: 'moved';
  /** The sender's final height. */
  readonly height: Height;
}

interface InEpoch {
  readonly type: 'in-epoch';
  readonly epoch: Epoch;
  readonly message: unknown;
}

/** A message of an engine, and the epoch in which it was sent. */
export interface Opened {
  readonly epoch: Epoch | null;
  readonly message: unknown;
}

export type ModuleOf = (epoch: Epoch | null) => CoreModule<unknown>;

export const MOVED_TAG: Tag = 'quorate/handover/moved/1';

/** Above the first byte of every engine's messages. */
const FIRST_TAG = 100;

/** The most that the epoch adds to a message. */
export const EPOCH_BYTES_MAX = 16;

const typeOf = (message: unknown): string => (message as { readonly type: string }).type;

export const isMoved = (message: unknown): message is Moved => typeOf(message) === 'moved';

const isInEpoch = (message: unknown): message is InEpoch => typeOf(message) === 'in-epoch';

export const wrap = (epoch: Epoch | null, message: unknown): unknown =>
  epoch === null ? message : ({ type: 'in-epoch', epoch, message } satisfies InEpoch);

export const unwrap = (message: unknown): Opened => (isInEpoch(message) ? message : { epoch: null, message });

export function codecOf(moduleOf: ModuleOf): Codec<unknown> {
  const inEpoch: Codec<Omit<InEpoch, 'type'>> = {
    write(writer, value) {
      epoch.write(writer, value.epoch);
      moduleOf(value.epoch).codec.write(writer, value.message);
    },
    read(reader) {
      const of = epoch.read(reader);
      return { epoch: of, message: moduleOf(of).codec.read(reader) };
    },
  };
  const own = union({ moved: [FIRST_TAG, struct({ height })], 'in-epoch': [FIRST_TAG + 1, inEpoch] });
  const { codec: first } = moduleOf(null);
  return {
    write: (writer, value) =>
      isMoved(value) || isInEpoch(value) ? own.write(writer, value) : first.write(writer, value),
    read: reader => (reader.peek() >= FIRST_TAG ? own : first).read(reader),
  };
}

/** The epoch is not signed, because a vote must be what a certificate contains. Its height determines its epoch. */
export function signedBy(moduleOf: ModuleOf, chainId: ChainId, sent: unknown): Bytes {
  if (isMoved(sent)) return concatBytes(tagPrefix(MOVED_TAG, chainId), encode(height, sent.height));
  const { epoch, message } = unwrap(sent);
  return moduleOf(epoch).signed(chainId, message);
}
