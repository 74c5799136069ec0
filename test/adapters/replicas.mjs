/** The processes of an Express service, and a load balancer in front of them. */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { runInit } from '../../dist/test/support/init.js';
import { until } from '../../dist/test/support/until.js';

const PATIENCE = { withinMs: 90_000, everyMs: 100 };

/** The address that the balancer reports for the caller with this number. */
export const addressOf = (caller) =>
  [10, caller >> 16, (caller >> 8) & 255, caller & 255].join('.');

export class Replicas {
  /** The replicas that get requests. */
  serving = [];
  #children = [];
  #options;
  #turn = 0;
  #agent = new Agent({ keepAlive: true });

  constructor(cwd, discover) {
    const secret = randomBytes(32).toString('hex');
    const env = {
      HOLDFAST_DISCOVER: discover,
      HOLDFAST_SECRET: secret,
      HOLDFAST_MAY_LOSE_DATA: 'true',
      COOKIE_SECRET: secret,
    };
    const stdio = process.argv.includes('--verbose') ? 'inherit' : 'pipe';
    this.#options = { cwd, env, stdio, execArgv: ['--max-old-space-size=128'] };
  }

  /** Starts a program, and resolves when it is ready. */
  async start(file, ...parameters) {
    const child = fork(file, parameters, this.#options);
    this.#children.push(child);
    const replica = { child, exit: once(child, 'exit'), open: 0, log: '' };
    child.stderr?.on('data', (text) => (replica.log += text));
    const failed = replica.exit.then(() => assert.fail(`${file} has ended: ${replica.log}`));
    [replica.port] = await Promise.race([once(child, 'message'), failed]);
    return replica;
  }

  /** Begins the cluster of the replicas that are starting. */
  init() {
    const { HOLDFAST_DISCOVER: discover, HOLDFAST_SECRET: secret } = this.#options.env;
    return runInit({ discover, cluster: 'shop', secret });
  }

  async add() {
    this.serving.push(await this.start('server.mjs'));
  }

  /** Ends a replica after its own requests. Those of the others stay in flight. */
  async end(replica, signal) {
    this.serving = this.serving.filter((one) => one !== replica);
    await until('the end of its requests', () => replica.open === 0);
    replica.child.kill(signal);
    const [code] = await replica.exit;
    if (signal === 'SIGTERM') assert.equal(code, 0, replica.log);
  }

  async deploy() {
    for (const old of this.serving.slice()) {
      await this.add();
      await this.end(old, 'SIGTERM');
    }
  }

  /** Resolves to the leader, once the serving replicas are its voters. */
  leader() {
    const probe = async () => {
      const all = await Promise.all(this.serving.map((to) => this.post('/status', { to })));
      const at = all.findIndex(({ body }) => body.role === 'leader');
      const votes = ({ body }) => all[at]?.body.membership.voters.includes(body.id);
      return all.every(votes) && this.serving[at];
    };
    return until('a leader of three voters', probe, PATIENCE);
  }

  /** Begins a request, and leaves its body open. */
  open(path, { to = this.serving[this.#turn++ % this.serving.length], cookie = '', caller = 0 }) {
    const headers = { cookie, 'x-forwarded-for': addressOf(caller) };
    const target = { host: '127.0.0.1', port: to.port, path };
    to.open++;
    return request({ ...target, method: 'POST', headers, agent: this.#agent }).on(
      'close',
      () => to.open--,
    );
  }

  async post(path, options = {}) {
    const [response] = await once(this.open(path, options).end(), 'response');
    const { statusCode: status, headers } = response;
    const body = status === 429 ? void response.resume() : await json(response);
    const remaining = Number(headers['x-ratelimit-remaining']);
    return { status, body, remaining, cookie: headers['set-cookie']?.[0].split(';')[0] };
  }

  kill() {
    this.#agent.destroy();
    for (const child of this.#children) child.kill('SIGKILL');
  }
}
