/**
 * Module hooks that load a second copy of the build, in which machines compute no digests. The copy
 * is everything that a module with the query `WITHOUT_DIGEST` imports.
 */
import type { LoadHook, ResolveHook } from 'node:module';

export const WITHOUT_DIGEST = '?without-digest';

/** By file, patterns for the start of the functions that are stubbed out. */
const STUBS: Readonly<Record<string, RegExp>> = {
  '/src/machine-state/digest.js':
    /^export function (addChange|countEntry|resetDigest|mix|hashOf\w+)\(.*\{$/gm,
  '/src/registry/commands/machines.js': /^export function noteDigest\(.*\{$/gm,
};

export const resolve: ResolveHook = async (specifier, context, next) => {
  const isCopied = specifier.startsWith('.') && context.parentURL?.endsWith(WITHOUT_DIGEST);
  return await next(isCopied === true ? specifier + WITHOUT_DIGEST : specifier, context);
};

export const load: LoadHook = async (url, context, next) => {
  const loaded = await next(url, context);
  const [, stub] = Object.entries(STUBS).find(([end]) => url.endsWith(end + WITHOUT_DIGEST)) ?? [];
  if (stub === undefined) return loaded;
  const original = Buffer.from(loaded.source as Uint8Array).toString();
  const source = original.replaceAll(stub, '$& return 0;');
  if (source === original) throw new Error(`${url} has no function that matches ${stub.source}`);
  return { ...loaded, source };
};
