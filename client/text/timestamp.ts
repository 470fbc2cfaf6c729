import type { Millis } from '../../ledger/types/ids.ts';
import { TIME_MAX } from '../../ledger/types/timestamp.ts';

/** A later time than the last that has this form is shown as that one. */
export const formatTimestamp = (time: Millis): string => new Date(Math.min(time, TIME_MAX)).toISOString();

/**
 * Converts a date such as `2027-12-31` to the RFC 3339 time at which that day begins in UTC. Any other text is returned
 * as it is.
 */
export const toTimestamp = (text: string): string => (/^\d{4}-\d\d-\d\d$/.test(text) ? `${text}T00:00:00Z` : text);
