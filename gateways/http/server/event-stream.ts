/** The messages of server-sent events that carry no event of the ledger. */
import { type Problem, problemJson } from './problem.ts';

export const EVENT_STREAM = 'text/event-stream';

/**
 * Moves the position of a client, and is no event to it. Every stream begins with one: by the HTML standard, a client
 * forgets its position at the first message of a stream that has not named one.
 */
export const positionMessage = (id: string | undefined): string => (id ? `id: ${id}\n\n` : ':\n\n');

/** The last message of a stream. */
export const problemMessage = (problem: Problem): string =>
  `event: problem\ndata: ${JSON.stringify(problemJson(problem))}\n\n`;
