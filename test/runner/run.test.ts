/** Which files `test/run.mjs` runs, in which order, and when it skips them. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { PASSES, run } from './small-tree.ts';

const TOOLS = new URL('../support/tools.js', import.meta.url).href;
const { groupsOf } = await import(pathToFileURL(resolve('test/runner/groups.mjs')).href);

test('groups have about equal times, keep areas together, and the longest begins first', () => {
  const times = { 'a/1': 60, 'a/2': 30, 'a/3': 25, 'b/1': 5, 'c/1': 6, 'd/1': 70, 'd/2': 4 };
  const files = Object.entries(times).map(([name, seconds]) => {
    return { path: `test/${name}`, seconds, isIsolated: name.startsWith('d') };
  });
  const groups = groupsOf(files, 3).map((group: string[]) => group.join().replaceAll('test/', ''));
  assert.deepEqual(groups, ['d/1', 'a/1', 'a/2,a/3', 'b/1,c/1', 'd/2']);
});

test('a file without a time runs, and --store-times stores its time', async () => {
  const waits = "test('waits', () => new Promise((resolve) => setTimeout(resolve, 300)));";
  const files = { 'raft/new': waits, 'raft/old': PASSES, 'base/left-out': PASSES };
  const times = {
    'test/base/left-out.test.ts': 7,
    'test/gone.test.ts': 1,
    'test/raft/old.test.ts': 900,
  };
  const result = await run(files, { times, args: ['raft', '--store-times'] });
  const { 'test/raft/new.test.ts': added, 'test/raft/old.test.ts': old, ...rest } = result.times;
  assert.ok(added! >= 0.3 && old! < 900, result.output);
  assert.deepEqual(rest, { 'test/base/left-out.test.ts': 7 });
});

test('an uncaught error fails a run without the async hook', async () => {
  const rejects = `test('rejects', async () => {
    void Promise.reject(new Error('nobody awaits it'));
    await new Promise(setImmediate);
  });`;
  const { code, output } = await run({ 'raft/a': rejects, 'raft/b': PASSES });
  assert.equal(code, 1);
  assert.match(output, /nobody awaits it/);
});

test('a missing tool skips a test or a file with a reason, and fails them in CI', async () => {
  const imports = `import { lacks, skipFileWithout } from '${TOOLS}';`;
  const files = {
    'raft/a': `${imports} skipFileWithout('openssl'); throw new Error('it has run');`,
    'raft/b': `${imports} test('compiles', { skip: lacks('a C compiler for Linux') }, () => {});`,
  };
  const skipped = await run(files, { variables: { PATH: '', CI: '' } });
  assert.equal(skipped.code, 0, skipped.output);
  assert.match(
    skipped.output,
    /a\.test\.ts .*# needs openssl\n[^]*compiles .*# needs a C compiler/,
  );
  const failed = await run(files, { variables: { PATH: '', CI: 'true' } });
  assert.equal(failed.code, 1);
  assert.match(failed.output, /needs openssl, and CI must not[^]*for Linux, and CI must not/);
});

function commitAndChange(root: string): void {
  const write = (path: string, text: string): void => writeFileSync(join(root, path), text);
  write('test/changed.ts', '');
  write('test/between.ts', "export * from './changed.ts';");
  write('test/raft/imports.test.ts', "import { a } from '../between.ts';");
  write('test/raft/spawns.test.ts', "import { spawn } from 'node:child_process';");
  const user = '-c user.name=a -c user.email=a@example.com -c commit.gpgsign=false';
  for (const command of ['init', 'add .', `${user} commit --no-verify --message a`]) {
    execFileSync('git', command.split(' '), { cwd: root, stdio: 'ignore' });
  }
  write('test/changed.ts', 'export const a = 1;');
}

test('--changed runs the files that import a changed module, or start programs', async () => {
  const files = { 'raft/imports': PASSES, 'raft/spawns': PASSES, 'raft/other': PASSES };
  const { output } = await run(files, { args: ['--changed'], prepare: commitAndChange });
  assert.deepEqual(output.match(/(?<=✔ test\/raft\/)\w+/g), ['imports', 'spawns']);
});

test('the stored times decide which command runs a file', async () => {
  const files = { 'raft/quick': PASSES, 'raft/slow': PASSES, 'raft/new': PASSES, tidy: PASSES };
  const times = {
    'test/raft/quick.test.ts': 3,
    'test/raft/slow.test.ts': 3.1,
    'test/tidy.test.ts': 9,
  };
  const listed = async (...args: string[]) => namesIn(await run(files, { times, args }));
  assert.deepEqual(await listed('--list'), ['new', 'quick', 'tidy']);
  assert.deepEqual(await listed('--list', '--long'), ['slow']);
});

function alsoEditTest(root: string): void {
  commitAndChange(root);
  writeFileSync(join(root, 'test/raft/edited.test.ts'), '// edited');
}

test('--check runs edited files, and the affected ones of up to 1 s', async () => {
  const seconds = Object.entries({ imports: 1, spawns: 1.1, other: 1, edited: 60 });
  const files = Object.fromEntries(seconds.map(([name]) => [`raft/${name}`, PASSES]));
  const times = Object.fromEntries(seconds.map(([name, s]) => [`test/raft/${name}.test.ts`, s]));
  const result = await run(files, { times, args: ['--check', '--list'], prepare: alsoEditTest });
  assert.deepEqual(namesIn(result), ['edited', 'imports']);
});

function namesIn({ output }: { readonly output: string }): string[] | undefined {
  return output.match(/\w+(?=\.test\.ts)/g)?.toSorted();
}
