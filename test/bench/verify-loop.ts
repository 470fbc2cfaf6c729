/** A worker process that verifies signatures for about a second and reports its rate per second. */
import { sampleVerifications } from './sample-signatures.ts';

const DURATION_MS = 1_000;
const BATCH = 64;

const verifications = sampleVerifications(BATCH);

function verifyBatch(): void {
  for (const verify of verifications) verify();
}

// Warm up until the code is compiled.
for (let i = 0; i < 10; i++) verifyBatch();
const start = performance.now();
let done = 0;
while (performance.now() - start < DURATION_MS) {
  verifyBatch();
  done += BATCH;
}
process.send!((done / (performance.now() - start)) * 1_000, () => process.disconnect());
