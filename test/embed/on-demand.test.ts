/** Which modules a process loads, as seen by a hook of the module loader. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

const GATEWAY = /\/dist\/src\/(?:\w+\/)?(etcd|http2?)\//;
const STEP = 'end of step';
const moduleUrl = (code: string): string => `data:text/javascript,${encodeURIComponent(code)}`;
const PRINT_LOADS = moduleUrl(`import { writeSync } from 'node:fs';
  export function load(url, context, next) {
    if (${String(GATEWAY)}.test(url)) writeSync(1, url + '\\n');
    return next(url, context);
  }`);

/** Runs the steps in one new process, and returns the gateways that each of them loads. */
function gatewaysLoadedBy(steps: readonly string[]): string[][] {
  const program = `import { writeSync } from 'node:fs';
    import { register } from 'node:module';
    register(${JSON.stringify(PRINT_LOADS)});
    ${steps.join(`;\nwriteSync(1, '${STEP}');\n`)}`;
  const output = execFileSync(process.execPath, ['--input-type=module'], {
    input: program,
    encoding: 'utf8',
  });
  return output.split(STEP).map((urls) => {
    const names = urls.split('\n').flatMap((url) => GATEWAY.exec(url)?.[1] ?? []);
    return [...new Set(names)].toSorted();
  });
}

test('[API-957] a gateway is loaded when the first node that has it switched on starts', () => {
  const options = `id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore()`;
  const run = (more: string): string =>
    `await (await Holdfast.start({ ${options}, ${more} })).stop()`;
  const loaded = gatewaysLoadedBy([
    `const { Holdfast, MemoryLogStore } = await import('./dist/src/index.js')`,
    `await import('./dist/src/cli/commands/serve.js')`,
    `await import('./dist/src/cli/config/start-options.js')`,
    `Holdfast.check({ ${options}, http: true, etcd: true })`,
    run('http: false, etcd: false'),
    run('http: true'),
    run('etcd: true'),
  ]);
  assert.deepEqual(loaded, [[], [], [], [], [], ['http', 'http2'], ['etcd']]);
});

test('[API-957] a stream that fails while restoreBackup loads its code rejects the call', () => {
  const input = `import { createReadStream } from 'node:fs';
    import { MemoryLogStore, restoreBackup } from './dist/src/index.js';
    const node = { id: 'a', peers: { a: '127.0.0.1:1' }, store: new MemoryLogStore() };
    const file = createReadStream('missing.hfb');
    await restoreBackup({ ...node, file }).catch((error) => console.log(error.message));`;
  const output = execFileSync(process.execPath, ['--input-type=module'], { input });
  assert.match(String(output), /ENOENT/);
});
