/** Starts processes, and waits for conditions. All deadlines allow for a busy machine. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

export const HOLDFAST = 'node_modules/holdfast/bin/holdfast.js';
const DEADLINE_MS = 180_000;

/** Starts Node.js. The process is killed when the test `t` ends. */
export function start(t, args, { env = {}, ipc = false, cwd } = {}) {
  const child = spawn(process.execPath, args, {
    stdio: ['ignore', 'pipe', 'pipe', ...(ipc ? ['ipc'] : [])],
    env: { ...process.env, ...env },
    cwd,
  });
  child.output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text) => (child.output += text));
  }
  child.ended = once(child, 'exit').then(([code]) => code);
  t.after(() => child.kill('SIGKILL'));
  return child;
}

/** Runs Node.js to its end, and returns its output. */
export async function run(t, args, { code = 0, ...options } = {}) {
  const child = start(t, args, options);
  await once(child, 'close');
  assert.equal(child.exitCode, code, `${args.join(' ')}\n${child.output}`);
  return child.output;
}

/** Resolves to the first truthy result of `check`. An error counts as not yet. */
export async function until(what, check) {
  let last;
  for (const endMs = Date.now() + DEADLINE_MS; Date.now() < endMs; await sleep(200)) {
    try {
      if ((last = await check())) return last;
    } catch (error) {
      last = error;
    }
  }
  throw new Error(`waited in vain for ${what}: ${String(last)}`);
}

export function isRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Ports below those that systems give to outgoing connections, so that they stay free. */
let nextPort = 10_000 + Math.floor(Math.random() * 9_000);

async function isFree(port) {
  const server = createServer().listen(port, '127.0.0.1');
  try {
    await once(server, 'listening');
    await once(server.close(), 'close');
    return true;
  } catch {
    return false;
  }
}

/** Returns addresses with consecutive ports. */
export async function freeAddresses(count) {
  for (;;) {
    const ports = Array.from({ length: count }, () => nextPort++);
    const free = await Promise.all(ports.map(isFree));
    if (!free.includes(false)) return ports.map((port) => `127.0.0.1:${port}`);
  }
}
