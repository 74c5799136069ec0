/**
 * Part of the build: makes the entries of the package in `dist/bundle` re-export the compiled
 * modules. `release/rollup.config.mjs` replaces these files when the package is packed.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { packageEntries } from '../dist/src/system/package-entries.js';

const root = new URL('../', import.meta.url);
const bundle = new URL('dist/bundle/', root);

// A bundle that `npm pack` has left behind lacks the changes of this build.
if (existsSync(new URL('main.js', bundle))) rmSync(bundle, { recursive: true });
mkdirSync(bundle, { recursive: true });
for (const { bundled, module } of packageEntries(root)) {
  const text = `export * from '${module.href.replace(new URL('dist/', root).href, '../')}';\n`;
  if (!existsSync(bundled) || readFileSync(bundled, 'utf8') !== text) writeFileSync(bundled, text);
}
