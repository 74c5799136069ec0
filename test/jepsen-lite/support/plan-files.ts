/** Plans for a small store, as files that `jepsen-lite run` takes. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Starts the store: `--keep` lets its writes survive a kill. */
export const START: string = commandOf('./small-store.js');
/** Starts the store that tears its values. */
export const START_TORN: string = commandOf('./torn-store.js');
/** Starts a holder of a lock. */
export const START_HOLDER: string = commandOf('./lock-holder.js');

function commandOf(program: string): string {
  return `'${process.execPath}' '${fileURLToPath(new URL(program, import.meta.url))}'`;
}

/** A client in JavaScript. */
export const FETCH = `({ port }) => {
  const call = async (key, options) => {
    const response = await fetch('http://127.0.0.1:' + port + '/' + key, options);
    return response.status === 204 ? null : await response.text();
  };
  return {
    put: ({ key, value }) => call(key, { method: 'PUT', body: value }),
    get: ({ key }) => call(key),
  };
}`;

export const directory: string = mkdtempSync(join(tmpdir(), 'holdfast-plans-'));
// Test files share this module, so an `after` hook would run at the end of the first one.
process.once('exit', () => rmSync(directory, { recursive: true, force: true }));

let written = 0;

/** Writes a plan whose properties are given as code. */
export function planFile(properties: Readonly<Record<string, string>>): string {
  const file = join(directory, `plan-${++written}.mjs`);
  const lines = Object.entries(properties).map(([name, code]) => `  ${name}: ${code},\n`);
  writeFileSync(file, `export default {\n${lines.join('')}};\n`);
  return file;
}
