/** The programs of the manual, with other ports and paths, and the processes that run them. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'holdfast';
import { blocksOf } from '../../dist/test/docs/pages.js';
import { freeRange } from '../../dist/test/support/ports.js';
import { untilWith } from '../../dist/test/support/until.js';

/** The limit only ends a run that hangs. */
export const until = untilWith({ withinMs: 120_000, everyMs: 50 });

const TUTORIAL = 'test/docs/earlier/replicas.md';
const WRITE_EVERY_MS = 100;

/** The service that the manual leaves to its reader. As in Fastify, `close` waits for streams. */
const SERVICE = `
import { createServer } from 'node:http';

const server = createServer((request, response) => {
  if (request.url !== '/events') {
    const { role, replica } = node.status();
    const isVoter = replica.role === 'voter';
    return response.end(JSON.stringify({ pid: process.pid, role, isVoter }));
  }
  response.writeHead(200, { 'content-type': 'text/event-stream' });
  setInterval(() => response.write(\`data: \${server.listening ? 'serves' : 'drains'}\\n\\n\`), 250);
}).listen(Number(process.env.PORT ?? 0), '127.0.0.1', () => {
  console.log(\`listens at \${server.address().port}\`);
});
const app = { close: () => new Promise((resolve) => server.close(resolve)) };
`;

/** The listing that contains `mark`, with each key of `replaced` replaced by its value. */
export function listing(page, mark, replaced = {}) {
  let text = blocksOf(page).find((block) => block.text.includes(mark))?.text;
  assert.ok(text, `${page} has no listing with ${mark}`);
  for (const [from, to] of Object.entries(replaced)) {
    assert.ok(text.includes(from), `the listing of ${page} lacks ${from}`);
    text = text.replace(from, to);
  }
  return text;
}

/** jobs.mjs of the page "Replicas". */
export function tutorialWith(discover, replaced) {
  return listing(TUTORIAL, '// jobs.mjs', { 'local:7521-7529': discover, ...replaced });
}

/** server.mjs of that page, which imports jobs.mjs from this path. */
export function serviceFor(path) {
  return SERVICE + listing(TUTORIAL, "from './jobs.mjs'", { './jobs.mjs': path });
}

/** Sends a request on a connection of its own. Resolves to undefined if that fails. */
export function request(port, path = '/') {
  return new Promise((resolve) => {
    const sent = get({ host: '127.0.0.1', port, path, agent: false }, (response) => {
      const result = { status: response.statusCode, body: '' };
      response.on('data', (chunk) => (result.body += chunk)).on('error', () => undefined);
      resolve(Object.assign(result, { ended: new Promise((done) => response.on('close', done)) }));
    });
    sent.on('error', () => resolve(undefined));
  });
}

/** The `pid`, the Raft `role` and `isVoter` of the process that responds at a service's port. */
export async function responder(port) {
  const response = await request(port);
  await response?.ended;
  return response?.body ? JSON.parse(response.body) : undefined;
}

async function keysOf({ registry }) {
  const keys = new Set();
  for await (const { key } of registry.records({ prefix: 'key/' })) keys.add(key);
  return keys;
}

/** The files, processes and clients of one scenario. */
export class Scenario {
  log = [];
  #cleanups = [];
  #isOver = false;

  /** @param directory inside this package, so that the programs can import 'holdfast' */
  constructor(directory) {
    this.directory = directory;
    mkdirSync(directory);
  }

  write(name, text) {
    writeFileSync(join(this.directory, name), text);
  }

  /**
   * Writes jobs.mjs and server.mjs of the page "Replicas", and returns their `discover`.
   * `declarations` are further lines of jobs.mjs, and `replaced` changes it.
   */
  async writeJobs(declarations = '', replaced = {}) {
    const discover = await freeRange();
    this.write('jobs.mjs', tutorialWith(discover, replaced) + declarations);
    this.write('server.mjs', serviceFor('./jobs.mjs'));
    return discover;
  }

  /** Starts Node.js with these arguments. `exited` resolves to the exit code or the signal. */
  start(args, variables = {}) {
    assert.ok(!this.#isOver, 'the scenario has ended');
    const env = { PATH: process.env.PATH, ...variables };
    const child = spawn(process.execPath, args, { cwd: this.directory, env });
    const exited = once(child, 'close').then(([code, signal]) => code ?? signal);
    const kill = (signal) => (child.kill(signal), exited);
    const started = { output: '', hasEnded: false, exited, kill };
    child.once('close', () => (started.hasEnded = true));
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk) => {
        started.output += chunk;
        this.log.push(`${(performance.now() / 1000).toFixed(2)} ${child.pid} ${chunk}`);
      });
    }
    this.defer(() => kill('SIGKILL'));
    return started;
  }

  /** Starts server.mjs, and resolves once it listens. */
  startService(variables) {
    return this.listening(this.start(['server.mjs'], variables));
  }

  /** Resolves to a started service with its `port`, once it listens. */
  async listening(service) {
    const port = () => /^listens at (\d+)$/m.exec(service.output)?.[1];
    await until('a service listens', () => port() ?? service.hasEnded);
    assert.ok(!service.hasEnded, service.output);
    return Object.assign(service, { port: port() });
  }

  /**
   * Writes keys from an outside client. A write may fail, since only the acknowledged ones count.
   * `check` waits for a further write, and then looks for all of them.
   */
  async writeSteadily(options) {
    const client = await until('a client connects', () => connect(options).catch(() => undefined));
    const acknowledged = [];
    const stopping = new AbortController();
    this.defer(() => (stopping.abort(), client.close()));
    const note = (error) => void this.log.push(`the client: ${error.code}: ${error.message}\n`);
    const write = async () => {
      for (let count = 0; !stopping.signal.aborted; count++) {
        const key = `key/${count}`;
        await client.registry.put(key, 'v').then(() => acknowledged.push(key), note);
        await sleep(WRITE_EVERY_MS);
      }
    };
    void write();
    const check = async () => {
      const before = acknowledged.length;
      await until('a write succeeds', () => acknowledged.length > before);
      const expected = [...acknowledged];
      const stored = await until('a read succeeds', () => keysOf(client).catch(note));
      const lost = expected.filter((key) => !stored.has(key));
      assert.deepEqual(lost, [], 'acknowledged writes were lost');
      return expected.length;
    };
    await check();
    return check;
  }

  defer(cleanup) {
    this.#cleanups.unshift(cleanup);
  }

  async end() {
    this.#isOver = true;
    for (const cleanup of this.#cleanups) await cleanup();
  }
}
