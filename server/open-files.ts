import { readFileSync } from 'node:fs';

/** Returns how many files the process `pid` may have open; null where the system does not say. */
export function openFilesLimit(pid: number): number | null {
  try {
    const [, limit] = /^Max open files +(\d+|unlimited) /m.exec(readFileSync(`/proc/${pid}/limits`, 'utf8')) ?? [];
    return limit === undefined ? null : limit === 'unlimited' ? Number.POSITIVE_INFINITY : Number(limit);
  } catch {
    return null;
  }
}
