import { existsSync } from 'node:fs';

/** The options of a test that needs the bundle. `npm test` builds it; `npm run build` does not. */
export const WITH_BUNDLE: { readonly skip: string | false } = {
  skip: !existsSync('dist/bundle/main.js') && 'there is no bundle: run `npm run build:all`',
};
