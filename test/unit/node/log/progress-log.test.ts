import { expect, it, onTestFinished, vi } from 'vitest';
import { createLog } from '../../../../node/log/log.ts';
import { createProgressLog } from '../../../../node/log/progress-log.ts';

it.each([
  ['long work every ten seconds', { 0: 0, 5: 10, 10: 20, 15: 30, 20: 70 }, ['20 of 100, 2/s', '70 of 100, 5/s']],
  ['no short work, however often it recurs', { 0: 99, 1: 100, 20: 99, 21: 100, 40: 100 }, []],
  ['no single steps that are minutes apart', { 0: 1, 100: 2, 200: 3 }, []],
  ['work that has begun anew from then on', { 0: 50, 10: 1, 20: 11 }, ['11 of 100, 1/s']],
])('logs %s', (_, doneBySecond, expected) => {
  const now = vi.spyOn(performance, 'now');
  onTestFinished(() => now.mockRestore());
  const lines: Record<string, number>[] = [];
  const log = createLog({ level: 'info', destination: { write: line => lines.push(JSON.parse(line)) } });
  const progress = createProgressLog(log, 'working');
  for (const [second, done] of Object.entries(doneBySecond)) {
    now.mockReturnValue(1_000 * Number(second));
    progress(done, 100);
  }
  expect(lines.map(({ done, total, perSecond }) => `${done} of ${total}, ${perSecond}/s`)).toEqual(expected);
});
