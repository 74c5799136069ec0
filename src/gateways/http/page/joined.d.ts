/**
 * The page's script: all compiled modules of this folder in one text.
 * `src/gateways/http/join-page.mjs` writes this module after the compiler, so that a bundle of a
 * user's program contains the page.
 */
export declare const SCRIPT: string;
