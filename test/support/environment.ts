/** Removes the settings of Quorate that the shell has exported, which every process of a test would inherit. */
import { tmpdir } from 'node:os';
import { join } from 'node:path';

// test/rules/record.ts passes this one to the tests.
for (const name of Object.keys(process.env))
  if (name.startsWith('QUORATE_') && name !== 'QUORATE_RECORDING') delete process.env[name];
// Commands remember the heights that they have seen, by default in the user's home.
process.env.XDG_STATE_HOME = join(tmpdir(), 'state');
