/** The events of final blocks as CloudEvents 1.0, in their JSON format. */
import type { ReceiptEvent } from '../../client/api.ts';
import type { EventFilter } from './filter.ts';
import { type Cursor, cursorAfter, type FinalBlock, type Follower } from './follower.ts';

/** The media type of a body that is a whole event: the structured mode of CloudEvents. */
export const CLOUD_EVENT_TYPE = 'application/cloudevents+json; charset=utf-8';

export interface CloudEvent {
  readonly specversion: '1.0';
  /** `height:index:block id`. Every node gives an event the same one, and no other network or history has it. */
  readonly id: string;
  /** `urn:quorate:` and the genesis id. */
  readonly source: string;
  /** `quorate.` and the kind. */
  readonly type: string;
  /** The id of the transaction. */
  readonly subject: string;
  /** Of the block. */
  readonly time: string;
  readonly datacontenttype: 'application/json';
  readonly data: EventData;
}

export interface EventData extends ReceiptEvent {
  readonly height: number;
  /** Among all events of the block, whatever the filter. */
  readonly index: number;
  readonly transaction: string;
  readonly sender: string;
}

export interface BlockEvents {
  /** Empty if the filter matches nothing in the block. */
  readonly events: readonly CloudEvent[];
  /** After the block. */
  readonly next: Cursor;
}

/** Where to go on after the event with this id; null if it is no such id. */
export function cursorAfterEvent(id: string): Cursor | null {
  const [, height, index, lastBlock] = /^(\d{1,15}):(\d{1,15}):([0-9a-f]{64})$/.exec(id) ?? [];
  return lastBlock === undefined ? null : { height: Number(height), index: Number(index) + 1, lastBlock };
}

/** Above the index of every event. */
const END_OF_BLOCK = 999_999_999;

/** For a cursor at the start of a block: an id that no event has, and after which reading goes on at that cursor. */
export const idAfterBlock = ({ height, lastBlock }: Cursor): string => `${height - 1}:${END_OF_BLOCK}:${lastBlock}`;

/** The events of a block that match, without those before the cursor. */
export function eventsIn(block: FinalBlock, genesisId: string, filter: EventFilter, from: Cursor): CloudEvent[] {
  const { height, time } = block.header;
  const first = height === from.height ? from.index : 0;
  const events: CloudEvent[] = [];
  let count = 0;
  for (const { id: transaction, sender, receipt } of block.transactions)
    for (const event of receipt.events) {
      const index = count++;
      if (index < first || !filter.matches(event)) continue;
      const { kind, attributes } = event;
      events.push({
        specversion: '1.0',
        id: `${height}:${index}:${block.id}`,
        source: `urn:quorate:${genesisId}`,
        type: `quorate.${kind}`,
        subject: transaction,
        time,
        datacontenttype: 'application/json',
        data: { kind, attributes, height, index, transaction, sender },
      });
    }
  return events;
}

/** Yields once for each block from the cursor on. Ends and throws as {@link Follower.blocks} does. */
export async function* eventsFrom(
  follower: Follower,
  from: Cursor,
  filter: EventFilter,
): AsyncGenerator<BlockEvents, void> {
  for await (const block of follower.blocks(from))
    yield { events: eventsIn(block, follower.genesisId, filter, from), next: cursorAfter(block) };
}
