/** A node whose process has no file descriptors left. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { test } from 'node:test';
import { freePorts } from '../support/ports.ts';

const LIMIT = 400;
const LIBRARY = import.meta.resolve('holdfast');

const PROGRAM = `
  import { closeSync, openSync } from 'node:fs';
  import { setTimeout as sleep } from 'node:timers/promises';
  const { connect, Holdfast, MemoryLogStore } = await import('${LIBRARY}');
  const [listen] = process.argv.slice(1);
  const lines = [];
  const log = (level, line) => /file descriptors/.test(line) && lines.push(line);
  const store = new MemoryLogStore();
  const node = await Holdfast.start({ id: 'a', listen, store, http: true, log });
  const files = [];
  const said = async (count) => {
    while (lines.length < count) await sleep(50);
  };
  try {
    for (;;) files.push(openSync('/', 'r'));
  } catch {
    await said(1);
    await sleep(2_500);
  }
  for (const file of files) closeSync(file);
  await said(2);
  const client = await connect({ endpoints: [listen] });
  await client.registry.put('k', 'v');
  await client.close();
  await node.stop();
  console.log(lines.join('\\n'));`;

test('[NODE-501] a lack of file descriptors is logged with the limit, and ends', async (t) => {
  if (process.platform === 'win32') return t.skip('there is no such limit');
  const [port] = await freePorts(1);
  const shell = `ulimit -n ${LIMIT} && exec "$0" --input-type=module -e "$1" "$2"`;
  const args = ['-c', shell, process.execPath, PROGRAM, `127.0.0.1:${port}`];
  const child = spawn('sh', args, { stdio: ['ignore', 'pipe', 'inherit'], timeout: 120_000 });
  let printed = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (printed += text));
  await new Promise((resolve) => child.once('close', resolve));
  const lines = printed.trim().split('\n');
  assert.equal(lines.length, 2, printed);
  assert.match(lines[0]!, /^no file descriptors are left.*`ulimit -n`/);
  if (process.platform === 'linux') assert.match(lines[0]!, new RegExp(` ${LIMIT} `));
  assert.match(lines[1]!, /free again/);
});
