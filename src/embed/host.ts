/** Recognizes a process that runs in production. */
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Variables } from '../settings/variable-names.ts';
import { platformOf } from './platforms.ts';
import { isLocalPreview } from './vite.ts';

/** Returns what shows that this process runs in production, if anything does. */
export function signOfProduction(variables: Variables): string | undefined {
  const platform = platformOf(variables);
  const variable = platform?.signs.find((one) => variables[one]);
  if (platform !== undefined) return `on ${platform.name} (${variable} is set)`;
  if (isLocalPreview()) return undefined;
  if (!variables['NODE_ENV'] && isBuiltSvelteKit()) return 'from a build of SvelteKit';
  return variables['NODE_ENV']?.trim() === 'production' ? 'with NODE_ENV=production' : undefined;
}

/** The server that SvelteKit's adapter builds sets no NODE_ENV. */
function isBuiltSvelteKit(): boolean {
  const main = process.argv[1] ?? '.';
  const folder = basename(main) === 'index.js' ? join(main, '..') : main;
  return ['handler.js', 'client/_app'].every((name) => existsSync(join(folder, name)));
}

/** Whether this is the server that Nuxt builds, with Nitro. That sets no NODE_ENV either. */
export function isBuiltNitro(): boolean {
  return '_importMeta_' in globalThis;
}
