/** Runs `start` with one more option of Node for the processes that it starts. */
export async function withNodeOption<T>(option: string, start: () => Promise<T>): Promise<T> {
  const { env } = process;
  process.env = { ...env, NODE_OPTIONS: `${env.NODE_OPTIONS ?? ''} ${option}` };
  try {
    return await start();
  } finally {
    process.env = env;
  }
}
