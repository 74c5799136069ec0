/** The short form of the long tests, which `--quick` selects: see the head of `test/run.mjs`. */

export const IS_QUICK: boolean = process.env['TEST_QUICK'] === '1';

/** Whether sweeps have their full size: in a long run, but not in its short form. */
export const IS_FULL: boolean = process.env['HOLDFAST_LONG'] === '1' && !IS_QUICK;
