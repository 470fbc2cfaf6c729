/** Makes calls from many callers at once, as a server does for its users. */

/** Returns the rate of the calls, and the processor time of this process for each. */
export async function measureCalls(
  times: number,
  callers: number,
  call: (i: number) => Promise<unknown>,
  onProgress: (done: number) => void,
) {
  const [start, cpu] = [performance.now(), process.cpuUsage()];
  let [begun, done] = [0, 0];
  const caller = async () => {
    while (begun < times) {
      await call(begun++);
      onProgress(++done);
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
  const { user, system } = process.cpuUsage(cpu);
  const perSecond = Math.round((1_000 * times) / (performance.now() - start));
  return { perSecond, microseconds: Math.round((user + system) / times) };
}
