/** The programs of the scenarios, some from the manual, and the processes that run them. */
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

const WRITE_EVERY_MS = 100;
const HOLDFAST = join(import.meta.dirname, '../../bin/holdfast.js');

/** jobs.mjs: a replica with a schedule. */
const REPLICA = `
import { Holdfast, MemoryLogStore } from 'holdfast';

export const node = await Holdfast.start({
  clusterName: 'shop',
  discover: process.env.DISCOVER ?? 'local:7521-7529',
  store: new MemoryLogStore(),
  shutdown: true,
});

node.jobs.cron('report', '*/10 * * * * *', ({ id }) => console.log(\`runs \${id}\`));
`;

/** server.mjs: the replica's web server. As in Fastify, `close` waits for streams. */
const SERVICE = `
import { createServer } from 'node:http';

const server = createServer((request, response) => {
  if (request.url !== '/events') {
    const { role, replica } = node.status().node ?? node.status();
    const isVoter = replica.role === 'voter';
    return response.end(JSON.stringify({ pid: process.pid, role, isVoter }));
  }
  response.writeHead(200, { 'content-type': 'text/event-stream' });
  setInterval(() => response.write(\`data: \${server.listening ? 'serves' : 'drains'}\\n\\n\`), 250);
}).listen(Number(process.env.PORT ?? 0), '127.0.0.1', () => {
  console.log(\`listens at \${server.address().port}\`);
});
const app = { close: () => new Promise((resolve) => server.close(resolve)) };
node.onShutdown(() => app.close());
`;

/** Replaces each key of `replaced` in a program by its value. */
function edited(program, replaced) {
  let text = program;
  for (const [from, to] of Object.entries(replaced)) {
    assert.ok(text.includes(from), `this program lacks ${from}:\n${program}`);
    text = text.replace(from, to);
  }
  return text;
}

/** The listing that contains `mark`, with each key of `replaced` replaced by its value. */
export function listing(page, mark, replaced = {}) {
  const text = blocksOf(page).find((block) => block.text.includes(mark))?.text;
  assert.ok(text, `${page} has no listing with ${mark}`);
  return edited(text, replaced);
}

/** The text of jobs.mjs. */
export function replicaWith(discover, replaced) {
  return edited(REPLICA, { 'local:7521-7529': discover, ...replaced });
}

/** The text of server.mjs, which imports jobs.mjs from this path. */
export function serviceFor(path) {
  return `import { node } from '${path}';${SERVICE}`;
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
  /** How many clusters may begin without an automatic backup. */
  bootstraps = 1;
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
   * Writes jobs.mjs and server.mjs, and returns their `discover`.
   * `declarations` are further lines of jobs.mjs, and `replaced` changes it.
   */
  async writeJobs(declarations = '', replaced = {}) {
    const discover = await freeRange();
    this.write('jobs.mjs', replicaWith(discover, replaced) + declarations);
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

  /** Runs the command line, and resolves to its `code` and `output`. */
  async holdfast(words, variables) {
    const command = this.start([HOLDFAST, ...words], variables);
    return { code: await command.exited, output: command.output };
  }

  /** Resolves to the words of the command with this name that one of the processes advises. */
  async advised(name, processes) {
    const advice = new RegExp(`this replica waits: .*\`holdfast (${name} [^\`]+)\``);
    const find = () => advice.exec(processes.map(({ output }) => output).join('\n'));
    return (await until(`the advice to run ${name}`, find))[1].split(' ');
  }

  /** Runs that command as it is printed. Resolves to its output. */
  async follow(name, processes, variables) {
    const { code, output } = await this.holdfast(await this.advised(name, processes), variables);
    assert.equal(code, 0, output);
    return output;
  }

  /** Makes the first deploy of server.mjs, and resolves once all listen. */
  async startCluster(count, variables) {
    const services = Array.from({ length: count }, () => this.start(['server.mjs'], variables));
    await this.follow('init', services);
    return Promise.all(services.map((one) => this.listening(one)));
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
