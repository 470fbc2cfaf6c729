const UNITS_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Reads a length of time such as `90s`, `10m`, `24h` or `7d`, in milliseconds; null for any other text. */
export function durationMs(text: string): number | null {
  const [, count, unit] = /^([1-9]\d{0,5})([smhd])$/.exec(text) ?? [];
  return unit === undefined ? null : Number(count) * UNITS_MS[unit]!;
}
