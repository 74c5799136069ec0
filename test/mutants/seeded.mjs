/** Makes properties try the same values in each run, as `test/run.mjs` does. */
import { configureGlobal } from 'fast-check';

configureGlobal({ seed: 1, endOnFailure: true });
