/** Messages quote users' data, so code decides by the code and the fields of an error. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sourceFiles } from './sources.ts';

/** A search in a variable or property named `message`, or in the result of `messageOf`. */
const SEARCHES = [
  /\bmessage(?:Of\(\w+\))?\??\.(?:includes|startsWith|endsWith|match|matchAll|search|indexOf)\(/,
  /\.(?:test|exec)\((?:String\()?[\w.?]*\bmessage(?:Of)?\b/,
];

/** The files that search a message, each with its reason. */
const ALLOWED: Readonly<Record<string, string>> = {
  'adapters/level/level-medium.ts': 'LevelDB passes on only the text of a system error',
  'src/base/file-descriptors.ts': 'the same',
  'src/base/legacy-error-fields.ts': 'older nodes send no fields',
  'src/base/apply-errors.ts': 'JavaScript has no code for a lack of memory',
  'src/base/error-origin.ts': 'nor for a stack overflow',
  'src/cli/config/start-options.ts': "adds where the operator's own settings come from",
  'src/cli/exit.ts': 'prints advice only once',
  'src/client/link/tcp-endpoint.ts': 'adds a hint to a fixed text of Node.js',
  'src/wire/open-socket.ts': 'rewords the same text',
  'src/machine/hosted-machine.ts': "adds a hint to JavaScript's errors about frozen objects",
  'src/connections/port.ts': 'adds a hint to a fixed text of OpenSSL',
};

test('only the listed files search the message of an error', () => {
  const searching = sourceFiles()
    .filter(({ path }) => /^(src|adapters)\//.test(path))
    .filter(({ code }) => code.some((line) => SEARCHES.some((search) => search.test(line))))
    .map(({ path }) => path);
  assert.deepEqual(searching.toSorted(), Object.keys(ALLOWED).toSorted());
});

test('a file whose messages name a limit sets the fields of that limit', () => {
  const withoutFields = sourceFiles()
    .filter(({ path }) => path.startsWith('src/'))
    .filter(({ code }) => code.some((line) => / \(m(?:ax|in)[A-Z]\w+\).*['`]/.test(line)))
    .filter(({ text }) => !text.includes('limitFields('))
    .map(({ path }) => path);
  // The tracker rejects hellos, which have no fields.
  assert.deepEqual(withoutFields, [
    'src/base/legacy-error-fields.ts',
    'src/connections/tracker.ts',
  ]);
});
