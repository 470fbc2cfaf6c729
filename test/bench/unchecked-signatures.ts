/**
 * Preloaded into a node, makes it accept the signatures of clients without verifying them, so that the other costs of a
 * transaction can be measured. Votes are still verified. Anyone who reaches such a node can act for anyone, so the
 * program has no way to do this: its verifier is replaced as the code is loaded, from the sources or from the bundle.
 */
import { registerHooks } from 'node:module';
import type { createVerifier, Verifier } from '../../node/signatures/verifier.ts';

/** The option of Node that preloads this file. */
export const UNCHECKED_OPTION = `--import=${import.meta.url}`;

const DECLARATION = /^(export )?function createVerifier\(/m;

/** Its source is added to the program, so it must not refer to anything else in this file. */
function unchecked(create: typeof createVerifier): typeof createVerifier {
  return options => {
    process.stderr.write('CLIENT SIGNATURES ARE NOT CHECKED\n');
    const verifier = create(options);
    const verifyVotes = verifier.verify.bind(verifier);
    const verify: Verifier['verify'] = (claims, priority, caller) =>
      priority === 'vote' ? verifyVotes(claims, priority, caller) : Promise.resolve(claims.map(() => true));
    return Object.assign(verifier, { verify });
  };
}

if (process.argv.includes('start')) {
  // The threads would have nothing to verify.
  process.env.QUORATE_VERIFICATION_WORKERS = '0';
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      const source = String(loaded.source);
      if (!DECLARATION.test(source)) return loaded;
      return { ...loaded, source: `${source}\ncreateVerifier = (${unchecked})(createVerifier);` };
    },
  });
}
