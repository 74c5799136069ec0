/** Tests wait and find ports with the helpers in `test/support`, not with copies. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sourceFiles } from './sources.ts';

/** Programs that run outside the checkout, or without its build. */
const STANDALONE = /^test\/(compat|install|windows\/project)\/|\/etcd3-program\.mjs$/;

const files = sourceFiles(['.ts', '.mjs']).filter(
  ({ path }) => /^test\/(?!support\/|tidy\/)/.test(path) && !STANDALONE.test(path),
);

function filesWith(pattern: RegExp): string[] {
  return files.filter(({ code }) => pattern.test(code.join('\n'))).map(({ path }) => path);
}

test('no test has its own function that polls in real time', () => {
  const declares = /\b(function (until|eventually)\b|const (until|eventually) = (async )?[(<])/;
  const pauses = /\b(setTimeout|setImmediate|sleep)\b/;
  const pausing = filesWith(pauses);
  assert.deepEqual(
    filesWith(declares).filter((path) => pausing.includes(path)),
    [],
    'use test/support/until.ts',
  );
});

test('no test polls without a deadline', () => {
  const loop = /^ *while \((?!.*\.now\(\) [-<]).*\)\s+await (sleep|setTimeout|new Promise\(set)/m;
  const allowed = [
    // A store that stalls until the test lets it go on.
    'test/etcd/lagging-follower.test.ts',
    // The loop is in the text of a program.
    'test/process/descriptors.test.ts',
  ];
  assert.deepEqual(filesWith(loop).toSorted(), allowed, 'use test/support/until.ts');
});

test('no test has its own way to find free ports', () => {
  const declares = /\bfunction \w*free(Port|Address|Range)/i;
  const borrows = /\bfreePorts\b[^;]*from '[./]*(dist\/)?jepsen-lite\//;
  assert.deepEqual(
    [...filesWith(declares), ...filesWith(borrows)],
    [],
    'use test/support/ports.ts',
  );
});
