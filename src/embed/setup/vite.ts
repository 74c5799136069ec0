/** Recognizes the servers that Vite runs on a developer's machine. */
import { readFileSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { parseEnv } from 'node:util';

const isVite = (): boolean => /^vite(\.js)?$/.test(basename(process.argv[1] ?? ''));
export const isPreview = (): boolean => isVite() && process.argv.includes('preview');

/** `vite preview` sets NODE_ENV=production itself. By default it listens on loopback. */
export function isLocalPreview(): boolean {
  const isPublic = /\s--host(?![ =](localhost|127\.0\.0\.1)(\s|$))/.test(process.argv.join(' '));
  return isPreview() && !isPublic;
}

/** SvelteKit's programs drain until this event, which only their built server emits. */
export function endPreview(): void {
  (process as NodeJS.EventEmitter).emit('sveltekit:shutdown');
}

/** Adds our variables from the files that `vite dev` reads, but keeps out of `process.env`. */
export function withEnvFiles(variables: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  if (!isVite()) return variables;
  const mode = /\s(?:--mode|-m)[ =](\S+)/.exec(process.argv.join(' '))?.[1] ?? 'development';
  const found = ['.env', '.env.local', `.env.${mode}`, `.env.${mode}.local`]
    .filter((file) => statSync(file, { throwIfNoEntry: false })?.isFile())
    .flatMap((file) => Object.entries(parseEnv(readFileSync(file, 'utf8').trimStart())))
    .filter(([name]) => name.startsWith('HOLDFAST_'));
  return { ...Object.fromEntries(found), ...variables };
}
