/** What a program loads from the bundle. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { MODULE_MARK } from '../../jepsen-lite/mutants/bundled-modules.ts';
import { WITH_BUNDLE } from '../support/bundle.ts';
import { runInit } from '../support/init.ts';
import { freePorts } from '../support/ports.ts';

/** Returns the texts of an entry, and of all files that it imports statically. */
function loadedBy(entry: string): string[] {
  const names = new Set([entry]);
  const texts: string[] = [];
  for (const name of names) {
    const text = readFileSync(`dist/bundle/${name}`, 'utf8');
    texts.push(text);
    for (const [, next] of text.matchAll(/^(?:im|ex)port .*'\.\/(.*)';$/gm)) names.add(next!);
  }
  return texts;
}

const BUDGETS = [
  { entry: 'index.js', files: 12, bytes: 1.6e6, unused: 'src/gateways|src/cli|jepsen-lite' },
  { entry: 'client.js', files: 9, bytes: 1.2e6, unused: 'src/raft|src/node|src/server|src/cli' },
  { entry: 'main.js', files: 12, bytes: 0.6e6, unused: 'zod|src/raft|src/server|jepsen-lite' },
];

for (const { entry, files, bytes, unused } of BUDGETS) {
  test(`${entry} loads a few files, with one byte per character`, WITH_BUNDLE, () => {
    const texts = loadedBy(entry);
    const code = texts.join('');
    assert.ok(texts.length <= files, `${texts.length} files`);
    assert.ok(code.length <= bytes, `${code.length} bytes`);
    assert.equal(Buffer.byteLength(code), code.length);
    assert.ok(code.includes(`${MODULE_MARK}src/base/`));
    assert.deepEqual(code.match(new RegExp(`^${MODULE_MARK}(${unused})\\b.*`, 'gm')), null);
  });
}

const hasModule = (code: string, module: string): boolean =>
  code.includes(`${MODULE_MARK}src/${module}.js`);

function loadedAmong(modules: string[], entry: string): string[] {
  const code = loadedBy(entry).join('');
  return modules.filter((module) => hasModule(code, module));
}

test('[API-957] an import of the package loads no code that runs a node', WITH_BUNDLE, () => {
  const parts = ['raft/raft', 'registry/state-machine', 'replica/replica', 'backups/saver'];
  assert.deepEqual(loadedAmong(parts, 'index.js'), []);
  assert.deepEqual(loadedAmong(parts, 'preloaded.js'), parts);
});

test('both threads of a service load nodes, backups and gateways on demand', WITH_BUNDLE, () => {
  const programSide = readdirSync('dist/bundle')
    .filter((name) => name.endsWith('.js'))
    .find((name) =>
      hasModule(readFileSync(`dist/bundle/${name}`, 'utf8'), 'embed/thread/service-worker'),
    )!;
  const parts = ['raft/raft', 'backups/saver', 'gateways/http/server'];
  assert.deepEqual(loadedAmong(parts, programSide), []);
  assert.deepEqual(loadedAmong(parts, 'holdfast-worker.js'), []);
  assert.deepEqual(loadedAmong(parts, 'preloaded.js'), parts);
});

test('a replica loads the modules of Node.js when it uses them', WITH_BUNDLE, async () => {
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
  const program = `const names = ['crypto', 'dns/promises', 'http', 'tls', 'v8'];
    const isLoaded = (name) => process.moduleLoadList.includes('NativeModule ' + name);
    const { Holdfast } = await import('holdfast');
    const imported = names.filter(isLoaded);
    const place = { discover: ['${listen}'], listen: '${listen}', voters: 1, mayLoseData: true };
    await Holdfast.service('a', { ...place, log() {} }).start();
    console.log(JSON.stringify({ imported, started: names.filter(isLoaded) }));
    process.exit();`;
  const running = promisify(execFile)(process.execPath, ['--input-type=module'], {
    timeout: 60_000,
  });
  running.child.stdin!.end(program);
  const [{ stdout }] = await Promise.all([running, runInit({ discover: listen, cluster: 'a' })]);
  assert.deepEqual(JSON.parse(stdout), { imported: [], started: ['crypto', 'v8'] });
});
