/**
 * A checkout has its code twice: as a bundle, which programs import, and as separate modules,
 * which tests import. A test tool that runs from the modules must make a
 * user's file import the modules too, because `instanceof` fails between the two copies.
 */
import { existsSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { PACKAGE_ENTRIES } from './package-entries.ts';

let isRedirected = false;

/**
 * From now on, `holdfast` and its other entries resolve to the separate modules in this thread.
 * In the bundle itself, `release/rollup.config.mjs` replaces this function with an empty one.
 */
export function unbundleImports(): void {
  const dist = new URL('../../', import.meta.url);
  // Without a bundle no redirect is needed: the entry points already re-export the modules.
  if (isRedirected || !existsSync(new URL('bundle/main.js', dist))) return;
  isRedirected = true;
  const redirects = Object.fromEntries(
    Object.entries(PACKAGE_ENTRIES).map(([name, module]) => [
      `${dist.href}bundle/${name}.js`,
      dist.href + module,
    ]),
  );
  registerHooks({
    resolve(specifier, context, next) {
      const found = next(specifier, context);
      return { ...found, url: redirects[found.url] ?? found.url };
    },
  });
}
