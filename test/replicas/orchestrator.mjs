/** Starts and stops replicas as Kubernetes does: each with a new address and an empty disk. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';

const REPLICA = new URL('replica.mjs', import.meta.url);
const PORT = 7400;
const ZONES = ['x', 'y', 'z'];
const GRACE_MS = 30_000;
/** DNS lists a replica this long after its start, and until this long after its end. */
const DNS_LAG_MS = 500;

export class Orchestrator {
  /** The running pods, including those that are starting or stopping. */
  pods = new Set();
  log = [];
  discover = '';
  #all = [];
  #directory;
  #onCall;

  constructor(directory, onCall) {
    this.#directory = directory;
    this.#onCall = onCall;
  }

  static nameAt(dns) {
    return `dns://${dns}/app.test:${PORT}`;
  }

  hosts() {
    const then = performance.now() - DNS_LAG_MS;
    const listed = this.#all.filter((pod) => pod.startedAt < then && pod.endedAt > then);
    return listed.map(({ host }) => host);
  }

  endpoints() {
    return [...this.pods].map(({ host }) => `${host}:${PORT}`);
  }

  get staying() {
    return [...this.pods].filter(({ isStopping }) => !isStopping);
  }

  /** Resolves to the pod once it is ready. */
  start() {
    const number = this.#all.length;
    const host = `127.${64 + (process.pid % 128)}.${Math.floor(number / 250)}.${1 + (number % 250)}`;
    const path = join(this.#directory, String(number));
    const zone = ZONES[number % ZONES.length];
    const options = { discover: this.discover, listen: `${host}:${PORT}`, zone, path };
    const child = fork(REPLICA, [JSON.stringify(options)]);
    const pod = { host, child, startedAt: performance.now(), endedAt: Infinity, isStopping: false };
    this.#all.push(pod);
    this.pods.add(pod);
    return new Promise((resolve, reject) => {
      child.on('message', ({ log, status, call }) => {
        if (log) this.log.push(`${(performance.now() / 1000).toFixed(2)} ${host} ${log}`);
        if (call) this.#onCall(call);
        if (status) resolve(Object.assign(pod, { status }));
      });
      child.once('exit', (code) => {
        pod.endedAt = performance.now();
        this.pods.delete(pod);
        rmSync(path, { recursive: true, force: true });
        reject(new Error(`${host} ended with ${code} before it was ready`));
        if (!pod.isStopping) this.#onCall({ caller: host, fault: `it ended with ${code}` });
      });
    });
  }

  async stop(pod, signal = 'SIGTERM') {
    pod.isStopping = true;
    const exited = once(pod.child, 'exit');
    pod.child.kill(signal);
    const grace = setTimeout(() => {
      this.#onCall({ caller: pod.host, fault: 'it did not stop within its grace period' });
      pod.child.kill('SIGKILL');
    }, GRACE_MS);
    await exited;
    clearTimeout(grace);
  }

  /** Scaling in stops the oldest, which are the likeliest to hold the data. */
  async scaleTo(count) {
    const { staying } = this;
    const added = Array.from({ length: Math.max(0, count - staying.length) }, () => this.start());
    const removed = staying.slice(0, Math.max(0, staying.length - count));
    await Promise.all([...added, ...removed.map((pod) => this.stop(pod))]);
  }

  /** Each new replica that is ready lets an old one stop, whose end the next start does not await. */
  async deploy(surge) {
    const old = this.staying;
    const stops = [];
    let left = old.length;
    const replace = async () => {
      while (left-- > 0) {
        await this.start();
        stops.push(this.stop(old.shift()));
      }
    };
    await Promise.all(Array.from({ length: Math.ceil(surge * old.length) }, replace));
    await Promise.all(stops);
  }

  killAll() {
    return Promise.all([...this.pods].map((pod) => this.stop(pod, 'SIGKILL')));
  }
}
