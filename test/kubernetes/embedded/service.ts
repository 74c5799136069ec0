/** The service of `deploy/kubernetes-embedded` in a namespace of its own, as its team sees it. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { Api } from '../api.ts';
import type { Lab } from '../lab.ts';
import { until } from '../waits.ts';
import { ROOT, type Kubelet } from './kubelet.ts';
import type { PodWorker } from './pod-worker.ts';
import { Writer } from './writer.ts';

const MANIFESTS = join(ROOT, 'deploy/kubernetes-embedded');
const SECRET = 'app-holdfast';
const HOLDFAST = join(ROOT, 'bin/holdfast.js');
/** The most Pods that a scenario has. */
export const MAX_PODS = 6;

/** A row of `holdfast status -w json`. */
export interface StatusRow {
  readonly endpoint: string;
  readonly role: string;
  readonly clusterId: string | null;
  readonly replica?: {
    readonly role: string;
    readonly recovery?: { readonly keptRevision: number };
  };
}

interface StatefulSet {
  readonly metadata: { readonly generation: number };
  readonly spec: { readonly replicas: number };
  readonly status: Readonly<Record<string, number | undefined>>;
}

export function manifest(name: string): { readonly spec: unknown } {
  return parse(readFileSync(join(MANIFESTS, `${name}.yaml`), 'utf8')) as { spec: unknown };
}

export class Service {
  /** The output of the Pods, the kubelet's events, and the commands. */
  readonly log: string[] = [];
  readonly firstSecret: string = randomBytes(32).toString('hex');
  readonly namespace: string;
  readonly api: Api;
  readonly #lab: Lab;
  readonly #kubelet: Kubelet;
  readonly #logFile: string | undefined;
  readonly #beganMs = performance.now();
  #writer: Writer | undefined;

  constructor(lab: Lab, kubelet: Kubelet, namespace: string, logFile?: string) {
    this.#logFile = logFile;
    this.#lab = lab;
    this.#kubelet = kubelet;
    this.api = lab.plane.api;
    this.namespace = namespace;
  }

  get seconds(): number {
    return (performance.now() - this.#beganMs) / 1_000;
  }

  get writer(): Writer {
    return this.#writer ?? assert.fail('the manifests have not been applied');
  }

  /** All Pods so far, also the deleted ones. */
  get everyPod(): PodWorker[] {
    return this.#kubelet.workersIn(this.namespace);
  }

  get pods(): PodWorker[] {
    return this.everyPod.filter(({ isDeleted }) => !isDeleted);
  }

  note(source: string, line: string): void {
    this.log.push(`${this.seconds.toFixed(1).padStart(6)} ${source} ${line}`);
    if (this.#logFile) appendFileSync(this.#logFile, `${this.log.at(-1)}\n`);
  }

  kubectl(...words: readonly string[]): Promise<string> {
    this.note('$', `kubectl ${words.join(' ')}`);
    const common = ['--kubeconfig=kubeconfig', '--cache-dir=kubectl', '-n', this.namespace];
    return this.#lab.programs.run('kubectl', [...common, ...words]);
  }

  /** Applies the manifests as they are, begins the cluster, and starts to write. */
  async apply(): Promise<void> {
    const secret = this.firstSecret;
    await this.kubectl('create', 'secret', 'generic', SECRET, `--from-literal=secret=${secret}`);
    await this.#provideVolumes();
    await this.kubectl('apply', '-k', MANIFESTS);
    await this.holdfast(...(await this.advised('init')));
    const { discover } = this;
    this.#writer = await Writer.start({ discover, secret }, (line) => this.note('client', line));
  }

  /** Stands in for a storage class. The kubelet keeps the data by the name of the claim. */
  async #provideVolumes(): Promise<void> {
    for (let i = 0; i < MAX_PODS; i++) {
      const name = `${this.namespace}-${i}`;
      const claimRef = { namespace: this.namespace, name: `data-app-${i}` };
      const size = { capacity: { storage: '10Gi' }, accessModes: ['ReadWriteOnce'] };
      const spec = { ...size, claimRef, hostPath: { path: `/unused/${name}` } };
      await this.api.call('POST', '/api/v1/persistentvolumes', { metadata: { name }, spec });
    }
  }

  /** Resolves to the words of the command with this name that a Pod advises. */
  async advised(name: string): Promise<string[]> {
    const advice = new RegExp(`this replica waits: .*\`holdfast (${name} [^\`]+)\``);
    const found = await until(`the advice to run ${name}`, () => advice.exec(this.log.join('\n')));
    return found[1]!.split(' ');
  }

  /** Runs the command line in a Pod, where it has only the manifest's variables. */
  async holdfast(...words: readonly string[]): Promise<string> {
    const printed = await this.pods.at(-1)!.exec(HOLDFAST, ...words);
    this.note('$', `holdfast ${words.join(' ')}: ${printed}`);
    return printed;
  }

  readonly discover = (): string[] =>
    this.#kubelet.dns.addressesOf('app-replicas', this.namespace).map((host) => `${host}:7400`);

  /** Gives all Pods, and then the writer, this value of the secret. */
  async deploySecret(secret: string): Promise<void> {
    await this.kubectl('patch', 'secret', SECRET, '-p', JSON.stringify({ stringData: { secret } }));
    await this.kubectl('rollout', 'restart', 'statefulset/app');
    await this.rolledOut();
    await this.writer.reconnect({ discover: this.discover, secret });
  }

  async release(tag: string): Promise<void> {
    await this.kubectl('set', 'image', 'statefulset/app', `app=app:${tag}`);
  }

  async scale(replicas: number): Promise<void> {
    await this.kubectl('scale', 'statefulset/app', `--replicas=${replicas}`);
    await this.rolledOut();
  }

  /** Waits for what `kubectl rollout status` waits for, and for the end of all other Pods. */
  async rolledOut(): Promise<void> {
    const path = `/apis/apps/v1/namespaces/${this.namespace}/statefulsets/app`;
    await until('the end of the rollout', async () => {
      const { metadata, spec, status } = JSON.parse(
        await this.api.text('GET', path),
      ) as StatefulSet;
      const counts = [status['replicas'], status['updatedReplicas'], status['readyReplicas']];
      if (status['observedGeneration'] !== metadata.generation) return false;
      if (counts.some((count = 0) => count !== spec.replicas)) return false;
      const { items } = await this.api.get(`/api/v1/namespaces/${this.namespace}/pods`);
      return items.length === spec.replicas && this.pods.every(({ isReady }) => isReady);
    });
    this.note('$', 'the rollout has ended');
  }

  async status(): Promise<readonly StatusRow[]> {
    const words = ['status', '--all', '-wjson', '--timeout=30s'];
    const printed = await until('holdfast status', () => this.holdfast(...words));
    return JSON.parse(printed) as StatusRow[];
  }

  async remove(): Promise<void> {
    await this.#writer?.stop();
    await this.kubectl('delete', 'deployments,statefulsets', '--all', '--cascade=orphan');
    await this.kubectl('delete', 'replicasets,pods', '--all', '--force', '--wait=false');
  }
}
