import { expect, it, vi } from 'vitest';
import { choosePorts } from '../../../cli/network/ports.ts';

vi.mock('node:crypto', async original => {
  let calls = 0;
  return { ...(await original()), randomInt: (lowest: number) => lowest + calls++ };
});

it('picks no port to which `fetch` refuses to connect', async () => {
  const ports = (await choosePorts(0, 30)).flatMap(Object.values);
  const failures = await Promise.all(
    ports.map(port =>
      fetch(`http://127.0.0.1:${port}/`, { signal: AbortSignal.timeout(1_000) }).catch(error => error.cause?.message),
    ),
  );
  expect(failures).not.toContain('bad port');
});
