/** Pods that run a replica with a web server. Each has its own address and volume. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { startDns } from './dns.mjs';
import { replicaWith, responder, serviceFor, until } from './listings.mjs';

const PORT = 7400;
const GRACE_MS = 55_000;
/** The third number of the addresses, which keeps the scenarios apart. */
let nextNetwork = 200;

/** What replaces the program's store. */
const STORES = {
  memory: 'new MemoryLogStore()',
  disk: 'new FileLogStore({ path: process.env.VOLUME })',
};

const SERVICE = `
import { Holdfast } from 'holdfast';

export const node = Holdfast.service('shop');
await node.start();
`;

export class Pods {
  /** The hosts that DNS lists. */
  listed = new Set();
  #network = `127.${64 + (process.pid % 128)}.${nextNetwork++}`;
  /** The variables of all pods, if they run `Holdfast.service`. */
  variables;
  #count = 0;
  #scenario;
  #replaced;

  /** `store` is a key of `STORES`, and `options` are further ones for all pods, as code. */
  static async begin(scenario, store, options = '') {
    const pods = new Pods();
    const dns = await startDns(() => [...pods.listed]);
    scenario.defer(() => dns.close());
    pods.discover = `dns://${dns.address}/app.test:${PORT}`;
    pods.#scenario = scenario;
    pods.#replaced = {
      '{ Holdfast,': '{ FileLogStore, Holdfast,',
      'new MemoryLogStore(),': `${STORES[store]}, listen: process.env.LISTEN, ${options}`,
    };
    return pods;
  }

  /** Its pods run `Holdfast.service` on disks, with these further variables. */
  static async ofService(scenario, variables = {}) {
    const pods = await Pods.begin(scenario, 'disk');
    const secret = 's'.repeat(32);
    pods.client = { discover: pods.discover, secret };
    pods.variables = { HOLDFAST_DISCOVER: pods.discover, HOLDFAST_SECRET: secret, ...variables };
    return pods;
  }

  /** Lists a new host. Nothing listens there yet. */
  addHost() {
    const host = `${this.#network}.${++this.#count}`;
    this.listed.add(host);
    return host;
  }

  /**
   * Starts a process on a new pod, or on an earlier one's `host` and volume. `replaced` changes the
   * program, and `after` is code that follows it.
   */
  start({ host = this.addHost(), replaced = {}, after = '' } = {}) {
    const scenario = this.#scenario;
    const [LISTEN, VOLUME] = [`${host}:${PORT}`, join(scenario.directory, host)];
    const jobs = replicaWith(this.discover, { ...this.#replaced, ...replaced });
    scenario.write(`jobs-${host}.mjs`, (this.variables ? SERVICE : jobs) + after);
    scenario.write(`server-${host}.mjs`, serviceFor(`./jobs-${host}.mjs`));
    const variables = this.variables
      ? { ...this.variables, HOLDFAST_LISTEN: LISTEN, HOLDFAST_DATA: VOLUME }
      : { LISTEN, VOLUME };
    return Object.assign(scenario.start([`server-${host}.mjs`], variables), { host });
  }

  /** Starts a pod, and resolves once its service listens. */
  serve(options) {
    return this.#scenario.listening(this.start(options));
  }

  serveMany(count, options) {
    return Promise.all(Array.from({ length: count }, () => this.serve(options)));
  }

  startMany(count, options) {
    return Array.from({ length: count }, () => this.start(options));
  }

  listening(pods) {
    return Promise.all(pods.map((pod) => this.#scenario.listening(pod)));
  }

  /** Makes the first deploy, with the command that the pods advise. */
  async serveFirst(count, options) {
    const pods = this.startMany(count, options);
    await this.#scenario.follow('init', pods, this.variables);
    return this.listening(pods);
  }

  /** Starts these pods again, on their hosts and volumes. */
  restart(pods) {
    return pods.map(({ host }) => this.start({ host }));
  }

  /** Ends the processes, and deletes their volumes. */
  async loseDisks(pods, signal = 'SIGKILL') {
    await Promise.all(pods.map((pod) => pod.kill(signal)));
    for (const { host } of pods) rmSync(join(this.#scenario.directory, host), { recursive: true });
  }

  /** Ends the pod's process, and then takes it out of DNS. */
  async remove(pod, signal = 'SIGTERM') {
    const grace = setTimeout(() => void pod.kill('SIGKILL'), GRACE_MS);
    const wasRunning = !pod.hasEnded;
    const ending = await pod.kill(signal);
    clearTimeout(grace);
    this.listed.delete(pod.host);
    if (wasRunning && signal === 'SIGTERM') assert.equal(ending, 0, pod.output);
  }
}

/** The pods that vote. */
export async function votersAmong(pods) {
  const responses = await Promise.all(pods.map(({ port }) => responder(port)));
  return pods.filter((_, at) => responses[at]?.isVoter);
}

export function untilVoters(pods, count) {
  return until(`${count} replicas vote`, async () => {
    const voters = await votersAmong(pods);
    return voters.length === count && voters;
  });
}
