/** As many ids as a call of the API takes. */
const IDS_PER_CALL = 500;

/** Divides ids among calls. */
export function* idBatches<T>(ids: readonly T[]): Generator<T[], void> {
  for (let from = 0; from < ids.length; from += IDS_PER_CALL) yield ids.slice(from, from + IDS_PER_CALL);
}
