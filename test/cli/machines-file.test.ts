/** `serve` and `recover` with the state machines of a file that has no packages beside it. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { freePorts } from '../support/ports.ts';
import { runCli, startCli } from './run-cli.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-machines-'));
after(() => rmSync(directory, { recursive: true }));

function written(name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

const SUM = `import { defineStateMachine } from 'holdfast';
const sum = defineStateMachine({
  name: 'sum',
  state: () => ({ sum: 0 }),
  apply: (state, by, { effect }) => (effect(by), (state.sum += by)),
});
`;

test('[SM-225] `serve` runs the machines of a file, and `recover` reads their store', async (t) => {
  const start = `export function start(node) {
    void node.machine(sum).effects((by) => console.log('added', by));
    setInterval(() => {}, 1000);
    throw new Error('half done');
  }`;
  const file = written('sum.mjs', `${SUM}export const machines = { sum };\n${start}`);
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
  const data = join(directory, 'a');
  const settings = { id: 'a', listen, data, store: 'file', machines: file };
  const config = written('node.json', JSON.stringify(settings));
  const serve = async (
    use: (printed: (text: RegExp) => Promise<unknown>) => Promise<void>,
  ): Promise<void> => {
    const node = startCli(['serve', '--config', config]);
    t.after(() => node.kill('SIGKILL'));
    await node.printed(/error `start` of the --machines file failed: half done/);
    await use(node.printed);
    node.kill('SIGTERM');
    assert.equal((await node.result).code, 0);
  };
  const machine = async (...args: string[]): Promise<string> =>
    (await runCli(['machine', ...args, '--endpoints', listen])).stdout;
  await serve(async (printed) => {
    assert.equal(await machine('propose', 'sum', '7'), '7\n');
    await printed(/added 7/);
  });
  const recover = ['recover', '--data', data, '--machines', file, '-w', 'json'];
  const { clusterId } = JSON.parse((await runCli(recover)).stdout);
  const recovered = await runCli([...recover, '--abandon', clusterId]);
  assert.equal(recovered.code, 0, recovered.stderr);
  await serve(async () => assert.equal(await machine('show', 'sum', 'sum'), '7\n'));
});

test('[NODE-88] a second signal ends `serve` even if it cannot kill the process', async (t) => {
  // The listener disarms the signal, as the kernel does for process 1 of a container.
  const start = `export function start(node) {
    process.on('SIGTERM', () => {});
    void node.machine(sum).effects(() => new Promise(() => console.log('handling')));
    void node.machine(sum).propose(1);
  }`;
  const file = written('deaf.mjs', `${SUM}export const machines = { sum };\n${start}`);
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
  const flags = ['--id', 'a', '--listen', listen, '--store', 'memory', '--machines', file];
  const node = startCli(['serve', ...flags]);
  t.after(() => node.kill('SIGKILL'));
  await node.printed(/handling/);
  node.kill('SIGTERM');
  await node.printed(/stops: SIGTERM/);
  await delay(300);
  node.kill('SIGTERM');
  assert.equal((await node.result).code, 143);
});

test('[SM-225] a wrong file of machines is named, with what is wrong in it', async () => {
  const cases: readonly (readonly [text: string | undefined, error: RegExp])[] = [
    [undefined, /there is no such file/],
    ['export const = 1', /cannot be loaded: SyntaxError: .* `node --check /],
    ['\nmissing();', /ReferenceError: missing is not defined \(line 2\)/],
    [`${SUM}export default { sum };`, /exports no machines: write `export const machines/],
    [`${SUM}export const machines = [sum];`, /exports no machines/],
    ['export const machines = { sum: null };', /machines.sum is not a state machine definition/],
    ['export const machines = { sum: { guest: () => ({}) } };', /by another copy of Holdfast/],
    [`${SUM}export const machines = { sum }, start = 1;`, /`start` must be a function/],
    [`${SUM}export const machines = { other: sum };`, /machines.other: .* has the name sum/],
  ];
  for (const [at, [text, error]] of cases.entries()) {
    const file = text === undefined ? join(directory, 'absent.mjs') : written(`${at}.mjs`, text);
    const node = ['--id', 'a', '--listen', '127.0.0.1:7400', '--store', 'memory'];
    const { code, stderr } = await runCli(['serve', ...node, '--machines', file]);
    assert.match(stderr, error);
    assert.equal(code, 2, stderr);
  }
});
