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

interface Deployment {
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

  /** Applies the manifests as they are, and starts to write once a replica serves. */
  async apply(): Promise<void> {
    const secret = this.firstSecret;
    await this.kubectl('create', 'secret', 'generic', SECRET, `--from-literal=secret=${secret}`);
    await this.kubectl('apply', '-k', MANIFESTS);
    const { discover } = this;
    this.#writer = await Writer.start({ discover, secret }, (line) => this.note('client', line));
  }

  readonly discover = (): string[] =>
    this.#kubelet.dns.addressesOf('app-replicas', this.namespace).map((host) => `${host}:7400`);

  /** Gives all Pods, and then the writer, this value of the secret. */
  async deploySecret(secret: string): Promise<void> {
    await this.kubectl('patch', 'secret', SECRET, '-p', JSON.stringify({ stringData: { secret } }));
    await this.kubectl('rollout', 'restart', 'deployment/app');
    await this.rolledOut();
    await this.writer.reconnect({ discover: this.discover, secret });
  }

  async release(tag: string): Promise<void> {
    await this.kubectl('set', 'image', 'deployment/app', `app=app:${tag}`);
  }

  async scale(replicas: number): Promise<void> {
    await this.kubectl('scale', 'deployment/app', `--replicas=${replicas}`);
    await this.rolledOut();
  }

  /** Waits for what `kubectl rollout status` waits for, and for the end of all other Pods. */
  async rolledOut(): Promise<void> {
    const path = `/apis/apps/v1/namespaces/${this.namespace}/deployments/app`;
    await until('the end of the rollout', async () => {
      const { metadata, spec, status } = JSON.parse(await this.api.text('GET', path)) as Deployment;
      const counts = [status['replicas'], status['updatedReplicas'], status['availableReplicas']];
      if (status['observedGeneration'] !== metadata.generation) return false;
      if (counts.some((count) => count !== spec.replicas)) return false;
      const { items } = await this.api.get(`/api/v1/namespaces/${this.namespace}/pods`);
      return items.length === spec.replicas && this.pods.every(({ isReady }) => isReady);
    });
    this.note('$', 'the rollout has ended');
  }

  /** Runs `holdfast status` in a Pod, where it has only the manifest's variables. */
  async status(): Promise<readonly StatusRow[]> {
    const words = [join(ROOT, 'bin/holdfast.js'), 'status', '--all', '-wjson', '--timeout=30s'];
    const printed = await until('holdfast status', () => this.pods.at(-1)!.exec(...words));
    this.note('$', `holdfast status: ${printed}`);
    return JSON.parse(printed) as StatusRow[];
  }

  async remove(): Promise<void> {
    await this.#writer?.stop();
    await this.kubectl('delete', 'deployment', '--all', '--cascade=orphan');
    await this.kubectl('delete', 'replicasets,pods', '--all', '--force', '--wait=false');
  }
}
