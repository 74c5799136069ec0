/** A stand-in for the kubelets of several nodes. It runs each Pod that is bound to one of them. */
import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Api } from '../api.ts';
import type { Programs } from '../programs.ts';
import { ClusterDns } from './cluster-dns.ts';
import { IMAGES } from './images.ts';
import { listOf, type Pod } from './objects.ts';
import { PodWorker } from './pod-worker.ts';
import { pause } from './probes.ts';

export const ROOT: string = fileURLToPath(new URL('../../../../', import.meta.url));
const NODES = ['a', 'b', 'c', 'd', 'e'];
const SYNC_SECONDS = 0.5;
const capacity = { cpu: '64', memory: '256Gi', pods: '250' };

export class Kubelet {
  readonly dns: ClusterDns;
  /** Receives the output and the events of all Pods. */
  onLine: (pod: Pod, line: string) => void = () => undefined;
  readonly #api: Api;
  readonly #programs: Programs;
  readonly #workers = new Map<string, PodWorker>();
  readonly #stopping = new AbortController();
  readonly #loop: Promise<void>;

  private constructor(api: Api, programs: Programs, dns: ClusterDns) {
    this.#api = api;
    this.#programs = programs;
    this.dns = dns;
    this.#loop = this.#follow();
  }

  static async start(api: Api, programs: Programs): Promise<Kubelet> {
    // The programs of the Pods import this package by its name.
    mkdirSync(join(programs.directory, 'pods/node_modules'), { recursive: true });
    symlinkSync(ROOT, join(programs.directory, 'pods/node_modules/holdfast'));
    for (const letter of NODES) {
      const name = `node-${letter}`;
      const labels = { 'kubernetes.io/hostname': name, 'topology.kubernetes.io/zone': letter };
      const status = { capacity, conditions: [{ type: 'Ready', status: 'True' }] };
      await api.call('POST', '/api/v1/nodes', { metadata: { name, labels }, status });
    }
    return new Kubelet(api, programs, await ClusterDns.start());
  }

  /** All Pods that a namespace has ever had. */
  workersIn(namespace: string): PodWorker[] {
    return [...this.#workers.values()].filter(({ pod }) => pod.metadata.namespace === namespace);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#loop;
    for (const worker of this.#workers.values()) worker.destroy();
    await Promise.all(Array.from(this.#workers.values(), ({ done }) => done));
    this.dns.close();
  }

  async #follow(): Promise<void> {
    const { signal } = this.#stopping;
    for (; !signal.aborted; await pause(SYNC_SECONDS, signal)) {
      // A request that fails is repeated in the next round.
      const pods = await listOf<Pod>(this.#api, '/api/v1/pods').catch(() => undefined);
      if (pods !== undefined) this.#sync(pods.filter(({ spec }) => spec.nodeName !== undefined));
      await this.dns.refresh(this.#api).catch(() => undefined);
    }
  }

  #sync(pods: readonly Pod[]): void {
    for (const pod of pods) {
      const { uid, deletionGracePeriodSeconds } = pod.metadata;
      if (!this.#workers.has(uid)) this.#workers.set(uid, this.#admit(pod));
      if (deletionGracePeriodSeconds === undefined) continue;
      this.#workers.get(uid)!.terminate(deletionGracePeriodSeconds);
    }
    for (const [uid, worker] of this.#workers) {
      if (!pods.some(({ metadata }) => metadata.uid === uid)) worker.destroy();
    }
  }

  #admit(pod: Pod): PodWorker {
    const { name, namespace, uid } = pod.metadata;
    const [{ image }] = pod.spec.containers;
    const program = IMAGES[image] ?? assert.fail(`there is no image ${image}`);
    const count = this.#workers.size;
    const host = `${1 + Math.floor(count / 250)}.${1 + (count % 250)}`;
    const network = {
      // Runs at the same time get different addresses.
      address: `127.${64 + (process.pid % 128)}.${host}`,
      hostname: name,
      nameserver: this.dns.address,
      searchDomain: `${namespace}.svc.cluster.local`,
    };
    const { directory, guard } = this.#programs;
    const claims = join(directory, 'claims', namespace);
    const plan = { pod, folder: join(directory, 'pods', uid), claims, network, program };
    return new PodWorker(plan, { api: this.#api, guard, log: (line) => this.onLine(pod, line) });
  }
}
