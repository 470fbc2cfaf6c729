import { createInterface } from 'node:readline/promises';
import { printable } from '../output/layout.ts';

/** Asks a question on the terminal. Returns whether the answer is yes; null if there is no terminal to ask at. */
export async function confirm(question: string): Promise<boolean | null> {
  if (process.stdin.isTTY !== true || process.stderr.isTTY !== true) return null;
  using lines = createInterface({ input: process.stdin, output: process.stderr });
  // Ctrl-C and Ctrl-D reject the question.
  const answer = await lines.question(`${printable(question)} [y/N] `).catch(() => '');
  return /^y(es)?$/i.test(answer.trim());
}
