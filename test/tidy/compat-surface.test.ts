/** Searches the programs in `test/compat` for the public names in `release/surface.txt`. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

const SURFACE = readFileSync('release/surface.txt', 'utf8');
/** What programs call. Many other types have methods that programs implement. */
const CALLED = [
  'Registry',
  'TypedRegistry',
  'Transaction',
  'op',
  'compare',
  'Session',
  'Lock',
  'Election',
  'Jobs',
  'JobQueue',
  'Holdfast',
  'HoldfastClient',
  'HoldfastService',
  'RateLimitStore',
];

/** Returns the programs of a folder, without comments and the titles of checks. */
function codeIn(folder: string): string {
  const files = readdirSync(folder).filter((name) => name.endsWith('.mjs'));
  const text = files.map((name) => readFileSync(join(folder, name), 'utf8')).join('\n');
  return text.replaceAll(/^\s*(\/?\*|\/\/).*/gm, '').replaceAll(/\bcheck\((['`]).*?\1/g, '');
}

/** Returns the names, the first group of `listed`, whose pattern of use is not in the folder. */
function unused(folder: string, listed: RegExp, useOf: (name: string) => string): string[] {
  const code = codeIn(folder);
  const names = new Set(Array.from(SURFACE.matchAll(listed), ([, name]) => name!));
  assert.ok(names.size > 0);
  return [...names].filter((name) => !new RegExp(useOf(name)).test(code));
}

/** A command begins a string, or has a helper for its first word, as in `machine('watch')`. */
function useOfCommand(name: string): string {
  const [first, second = ''] = name.split(' ');
  return `['\`]${name}[ '\`]|await ${first}\\('${second}'`;
}

test('the compatibility checks run every command', () => {
  const commands = /^command \S+ (\w[\w-]*(?: \w[\w-]*)*)$/gm;
  assert.deepEqual(unused('test/compat/cli', commands, useOfCommand), []);
});

test('the compatibility checks give every flag', () => {
  const flags = /^command .* (--[\w-]+)/gm;
  assert.deepEqual(
    unused('test/compat/cli', flags, (name) => `${name}(?![\\w-])`),
    [],
  );
});

test('the compatibility checks call every method that takes arguments', () => {
  const methods = new RegExp(String.raw`^member (?:${CALLED.join('|')})\.(\w+)\(`, 'gm');
  assert.deepEqual(
    unused('test/compat/api', methods, (name) => `\\.${name}\\(`),
    [],
  );
});
