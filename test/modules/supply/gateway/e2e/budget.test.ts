import { expect, it, onTestFinished } from 'vitest';
import { avoidMidnight } from '../../../../support/same-day.ts';
import { eventually } from '../../../../support/wait-until.ts';
import { documentOf, made, startScene } from './gateway.ts';

it('keeps what it has accepted while the budget is spent, says so, and takes no more', async () => {
  await avoidMidnight();
  const scene = await startScene();
  onTestFinished(() => scene.close());
  const voteFor = (bytes: number) =>
    scene.quorate('validators', 'propose', 'set', `budget.bytesPerDay=${bytes}`, ...scene.wallet('org0'));
  await voteFor(100_000);
  await scene.start();
  const events = Array.from({ length: 150 }, (_, serial) => made(serial));
  const accepted = await scene.call('POST', '/capture', documentOf(events));
  const job = async () => (await scene.get(accepted.headers.get('location')!)).json;
  await eventually('the job waits', async () => (await job()).warnings !== undefined);
  const cause = expect.stringMatching(/OVER_BUDGET: .* can go on at .*T00:00:00/);
  expect(await job()).toMatchObject({ running: true, errors: [], warnings: [cause] });
  expect(await scene.call('POST', '/capture', documentOf([made(200)]))).toMatchObject({ status: 503, text: cause });

  await voteFor(10_000_000);
  await eventually('the job has ended', async () => !(await job()).running);
  expect(await job()).toMatchObject({ success: true, errors: [] });
  expect(await scene.capture(documentOf([made(200)]))).toMatchObject({ success: true });
});
