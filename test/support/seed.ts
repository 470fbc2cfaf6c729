/** A property test tries the same cases in every run, so that it fails only after a change. */
import * as fc from 'fast-check';

fc.configureGlobal({ seed: 1 });
