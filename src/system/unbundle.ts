/**
 * The package has its code twice: as a bundle, which programs import, and as separate modules, in
 * which bugs can be planted. Test tools that run as modules and load a user's file must give it the
 * same copy, because `instanceof` fails between the two.
 */
import { existsSync, readFileSync } from 'node:fs';
import Module from 'node:module';
import { fileURLToPath } from 'node:url';

type Entry = string | (Record<'types' | 'module' | 'default', string> & { require?: string });
type Resolve = (specifier: string, context: object) => { readonly url: string };
/** The URL of the module that replaces each entry of the bundle. */
type Redirects = Readonly<Record<string, string>>;

let isRedirected = false;

/**
 * From now on, `holdfast` and its other entries resolve to the separate modules in this thread.
 * In the bundle itself, `release/rollup.config.mjs` replaces this function with an empty one.
 */
export function unbundleImports(): void {
  const root = new URL('../../../', import.meta.url);
  // Without a bundle, the entries re-export the modules.
  if (isRedirected || !existsSync(new URL('dist/bundle/main.js', root))) return;
  isRedirected = true;
  const redirects = redirectsOf(root);
  const { registerHooks } = Module as { readonly registerHooks?: (hooks: object) => unknown };
  if (registerHooks === undefined) return redirectWithoutSyncHooks(redirects);
  registerHooks({
    resolve: (specifier: string, context: object, next: Resolve) => {
      const found = next(specifier, context);
      return { ...found, url: redirects[found.url] ?? found.url };
    },
  });
}

function redirectsOf(root: URL): Redirects {
  const text = readFileSync(new URL('package.json', root), 'utf8');
  const { exports } = JSON.parse(text) as { exports: Readonly<Record<string, Entry>> };
  const urlOf = (path: string): string => new URL(path, root).href;
  const entries = Object.values(exports).filter((entry) => typeof entry !== 'string');
  return Object.fromEntries(
    entries.flatMap((entry) => [
      [urlOf(entry.default), urlOf(entry.types.replace(/\.d\.ts$/, '.js'))],
      ...(entry.require === undefined ? [] : [[urlOf(entry.require), urlOf(entry.module)]]),
    ]),
  );
}

/** Node.js 20 has only off-thread module hooks, which `require` does not call. */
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
