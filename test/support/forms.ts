/** The short form of the long tests, which `--quick` selects: see the head of `test/run.mjs`. */

export const IS_QUICK: boolean = process.env['TEST_QUICK'] === '1';
