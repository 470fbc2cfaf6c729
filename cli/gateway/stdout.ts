/** A gateway goes on if its log cannot be written, because the disk is full or the program that reads it has ended. */
export function ignoreStdoutErrors(): void {
  process.stdout.removeAllListeners('error').on('error', () => {});
}
