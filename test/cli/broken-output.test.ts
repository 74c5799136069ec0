/** Nodes whose log cannot be written, and commands whose output cannot. */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { CLI } from '../../jepsen-lite/real/process-cluster.ts';
import { connect } from '../../src/client/index.ts';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { freePorts } from '../support/ports.ts';

const NO_FULL_DEVICE = existsSync('/dev/full') ? false : 'there is no /dev/full';

interface Server {
  readonly child: ChildProcess;
  readonly endpoint: string;
  /** Resolves once the node has served a client, which also made it write to its log. */
  readonly responds: () => Promise<void>;
}

async function serve(stdout: number | 'pipe', launcher = 'sh'): Promise<Server> {
  const [port] = await freePorts(1);
  const endpoint = `127.0.0.1:${port}`;
  const args = [CLI, 'serve', '--id', 'a', '--listen', endpoint, '--store', 'memory', '--verbose'];
  // Shells set `_` to the command that they start.
  const env = { ...process.env, _: launcher };
  const child = spawn(process.execPath, args, { stdio: ['ignore', stdout, 'ignore'], env });
  const responses = async (): Promise<void> => {
    const client = await connect({ endpoints: [endpoint], requestTimeout: '60s' });
    await client.registry.put('k', 'v');
    await client.close();
  };
  return { child, endpoint, responds: responses };
}

async function stop({ child }: Server, signal: NodeJS.Signals = 'SIGTERM'): Promise<unknown> {
  const ended = once(child, 'exit');
  child.kill(signal);
  const [code, killedBy]: unknown[] = await ended;
  return code ?? killedBy;
}

test(
  '[CLI-180] a node keeps running while its log is on a full disk',
  {
    skip: NO_FULL_DEVICE,
  },
  async () => {
    const full = openSync('/dev/full', 'w');
    const server = await serve(full);
    closeSync(full);
    for (let i = 0; i < 3; i++) await server.responds();
    assert.equal(await stop(server), 0);
  },
);

test('[CLI-180] a node goes on when the reader of its log has gone', async () => {
  const server = await serve('pipe');
  await server.responds();
  server.child.stdout?.destroy();
  for (let i = 0; i < 3; i++) await server.responds();
  assert.equal(await stop(server), 0);
});

test('[CLI-180] an embedded node goes on when its function for the log throws', async () => {
  const [port] = await freePorts(1);
  let lines = 0;
  await using node = await Holdfast.start({
    id: 'a',
    listen: `127.0.0.1:${port}`,
    store: new MemoryLogStore(),
    log: () => {
      lines += 1;
      throw new Error('ENOSPC: no space left on device, write');
    },
  });
  await node.registry.put('k', 'v');
  assert.ok(lines > 0);
});

test(
  '[CLI-181] a command whose output cannot be written says so and exits with 1',
  {
    skip: NO_FULL_DEVICE,
  },
  async () => {
    for (const format of ['simple', 'json']) {
      const full = openSync('/dev/full', 'w');
      const child = spawn(process.execPath, [CLI, 'level', '--help', '-w', format], {
        stdio: ['ignore', full, 'pipe'],
      });
      closeSync(full);
      let stderr = '';
      child.stderr?.setEncoding('utf8').on('data', (text: string) => (stderr += text));
      const [code]: unknown[] = await once(child, 'close');
      assert.equal(code, 1);
      assert.match(stderr, /^[^\n]*output-failed[^\n]*the output is incomplete: ENOSPC[^\n]*\n$/);
    }
  },
);

test('[CLI-182] SIGHUP ends a node in order, and after nohup it goes on', async () => {
  const plain = await serve('pipe');
  await plain.responds();
  assert.equal(await stop(plain, 'SIGHUP'), 0);
  const kept = await serve('pipe', '/usr/bin/nohup');
  await kept.responds();
  kept.child.kill('SIGHUP');
  await kept.responds();
  assert.equal(await stop(kept), 0);
});

test('[CLI-502] after nohup the end of the terminal ends no command', async () => {
  const [port] = await freePorts(1);
  const wait = ['get', 'k', '--timeout', '60s', '--endpoints', `127.0.0.1:${port}`];
  const env = { ...process.env, _: '/usr/bin/nohup' };
  const child = spawn(process.execPath, [CLI, ...wait], { stdio: 'ignore', env });
  const ended = once(child, 'exit');
  // Send SIGHUP only once the program runs.
  await sleep(3_000);
  child.kill('SIGHUP');
  await sleep(300);
  assert.equal(child.signalCode, null);
  child.kill('SIGKILL');
  await ended;
});

/** Runs a program on its own terminal, which accepts no output after the first line. */
const ON_FROZEN_TERMINAL = `
import os, pty, signal, sys
pid, terminal = pty.fork()
if pid == 0:
    os.execvp(sys.argv[1], sys.argv[1:])
signal.signal(signal.SIGTERM, lambda *_: os.kill(pid, signal.SIGTERM))
text = b''
while b' serves ' not in text:
    text += os.read(terminal, 4096)
print('it serves', flush=True)
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
`;

test('[CLI-180] a node goes on while its terminal is frozen, as after Ctrl-S', async () => {
  const [port] = await freePorts(1);
  const endpoint = `127.0.0.1:${port}`;
  const node = [CLI, 'serve', '--id', 'a', '--listen', endpoint, '--store', 'memory', '--verbose'];
  const args = ['-c', ON_FROZEN_TERMINAL, process.execPath, ...node];
  const child = spawn('python3', args, { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(child.stdout, 'data');
  // Each client is logged. A terminal holds a few thousand characters.
  for (let i = 0; i < 60; i++) {
    const client = await connect({ endpoints: [endpoint], requestTimeout: '5s' });
    await client.close();
  }
  const ended = once(child, 'exit');
  child.kill('SIGTERM');
  assert.deepEqual(await ended, [0, null]);
});

/** Runs a program whose output is sent to another terminal than the one that it belongs to. */
const ON_OTHER_TERMINAL = `
import os, pty, sys
other, output = pty.openpty()
pid, own = pty.fork()
if pid == 0:
    os.dup2(output, 1)
    os.execvp(sys.argv[1], sys.argv[1:])
os.waitpid(pid, 0)
os.write(output, b'end')
said = b''
while not said.endswith(b'end'):
    said += os.read(other, 4096)
print(said.decode())
`;

test('[CLI-180] the log goes to the terminal to which the output was sent', async () => {
  const log = new URL('../../src/cli/streams/nonblocking-terminal.js', import.meta.url).href;
  const script = `
    import { nonblockingTerminal } from '${log}';
    nonblockingTerminal(process.stdout).write('a line ');`;
  const program = [process.execPath, '--input-type=module', '-e', script];
  const child = spawn('python3', ['-c', ON_OTHER_TERMINAL, ...program], { stdio: 'pipe' });
  const [[said]] = await Promise.all([once(child.stdout, 'data'), once(child, 'exit')]);
  assert.equal(String(said).trim(), 'a line end');
});
