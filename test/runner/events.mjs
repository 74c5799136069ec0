import { existsSync, readFileSync } from 'node:fs';

/** Reads the events that `progress.mjs` has written. The last line may be incomplete. */
export function readEvents(path) {
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : [];
  return lines.map((line) => JSON.parse(line));
}
