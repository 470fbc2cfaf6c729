import { it } from 'vitest';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { examplesOf } from './documented-code.ts';
import { expectTutorialToRun } from './tutorial.ts';

it('the commands of docs/tutorial.md run as written, and print what it describes', () => {
  expectTutorialToRun(temporaryDirectory(), examplesOf('docs/tutorial.md').join('\n'));
});
