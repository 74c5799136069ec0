/** The short form of the long tests, which `--quick` selects: see the head of `test/run.mjs`. */

export const IS_QUICK: boolean = process.env['TEST_QUICK'] === '1';

/** The options of a slow test that the short form leaves out. */
export const FULL_ONLY: { readonly skip: string | false } = {
  skip: IS_QUICK && 'not in the short form',
};
