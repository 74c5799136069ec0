/** Pods that run the listing of the page "Replicas". Each has its own address and volume. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { startDns } from './dns.mjs';
import { responder, serviceFor, tutorialWith, until } from './listings.mjs';

const PORT = 7400;
const GRACE_MS = 55_000;
/** The third number of the addresses, which keeps the scenarios apart. */
let nextNetwork = 200;

/** What replaces the listing's store. */
const STORES = {
  memory: 'new MemoryLogStore()',
  disk: 'new FileLogStore({ path: process.env.VOLUME })',
  emptyDir: 'new FileLogStore({ path: process.env.VOLUME }), ephemeral: true',
};

export class Pods {
  /** The hosts that DNS lists. */
  listed = new Set();
  #network = `127.${64 + (process.pid % 128)}.${nextNetwork++}`;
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

  /** Lists a new host. Nothing listens there yet. */
  addHost() {
    const host = `${this.#network}.${++this.#count}`;
    this.listed.add(host);
    return host;
  }

  /**
   * Starts a process on a new pod, or on an earlier one's `host` and volume. `replaced` changes the
   * listing, and `after` is code that follows it.
   */
  start({ host = this.addHost(), replaced = {}, after = '' } = {}) {
    const scenario = this.#scenario;
    const jobs = tutorialWith(this.discover, { ...this.#replaced, ...replaced });
    scenario.write(`jobs-${host}.mjs`, jobs + after);
    scenario.write(`server-${host}.mjs`, serviceFor(`./jobs-${host}.mjs`));
    const variables = { LISTEN: `${host}:${PORT}`, VOLUME: join(scenario.directory, host) };
    return Object.assign(scenario.start([`server-${host}.mjs`], variables), { host });
  }

  /** Starts a pod, and resolves once its service listens. */
  serve(options) {
    return this.#scenario.listening(this.start(options));
  }

  serveMany(count, options) {
    return Promise.all(Array.from({ length: count }, () => this.serve(options)));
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
