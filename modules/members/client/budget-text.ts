/** The use of a budget, as people read it. */

const UNITS = ['kB', 'MB', 'GB', 'TB'] as const;

/** Rounds down, so that nothing looks used up before it is. */
export function bytesText(bytes: number): string {
  const at = UNITS.findLastIndex((_, i) => bytes >= 1_000 ** (i + 1));
  return at < 0 ? `${bytes} bytes` : `${Math.floor(bytes / (100 * 1_000 ** at)) / 10} ${UNITS[at]}`;
}

export const percentText = (usedBytes: number, bytesPerDay: number): string =>
  `${Math.floor((100 * usedBytes) / bytesPerDay)}%`;
