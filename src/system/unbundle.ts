/**
 * A checkout has its code twice: as a bundle, which programs import, and as separate modules,
 * which tests import. A test tool that runs from the modules must make a
 * user's file import the modules too, because `instanceof` fails between the two copies.
 */
import { existsSync } from 'node:fs';
import Module from 'node:module';
import { fileURLToPath } from 'node:url';
import { PACKAGE_ENTRIES } from './package-entries.ts';

type Resolve = (specifier: string, context: object) => { readonly url: string };
/** The URL of the module that replaces each entry of the bundle. */
type Redirects = Readonly<Record<string, string>>;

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
  const { registerHooks } = Module as { readonly registerHooks?: (hooks: object) => unknown };
  if (registerHooks === undefined) return redirectWithoutSyncHooks(redirects);
  registerHooks({
    resolve: (specifier: string, context: object, next: Resolve) => {
      const found = next(specifier, context);
      return { ...found, url: redirects[found.url] ?? found.url };
    },
  });
}

/**
 * Redirects imports on Node.js 20, which has only off-thread module hooks. `require` does not call
 * those, so its cache is filled instead.
 */
function redirectWithoutSyncHooks(redirects: Redirects): void {
  const hook = `const redirects = ${JSON.stringify(redirects)};
export async function resolve(specifier, context, next) {
  const found = await next(specifier, context);
  return { ...found, url: redirects[found.url] ?? found.url };
}`;
  Module.register(`data:text/javascript,${encodeURIComponent(hook)}`);
  const require = Module.createRequire(import.meta.url);
  for (const [entry, module] of Object.entries(redirects)) {
    const get = (): unknown => require(fileURLToPath(module));
    const cached = Object.assign(new Module(entry), { loaded: true });
    require.cache[fileURLToPath(entry)] = Object.defineProperty(cached, 'exports', { get });
  }
}
