/** Runs the container of one Pod as a process, restarts it, ends it, and reports its status. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import type { Guard } from '../../../jepsen-lite/real/guard.ts';
import { ApiError, type Api } from '../api.ts';
import { until } from '../waits.ts';
import { reportedAddress, type Pod } from './objects.ts';
import { followProbes, pause } from './probes.ts';
import { prepareSandbox, volumesOf, type Sandbox, type SandboxPlan } from './sandbox.ts';

/** A kubelet restarts at once the first time. It forgets crashes after a run of ten minutes. */
const BACK_OFF_SECONDS = [0, 10, 20, 40, 80, 160, 300];
const FORGET_AFTER_MS = 600_000;
/** The statuses for a missing Pod, and for one with another uid. */
const GONE = [404, 409, 422];

export interface PodTools {
  readonly api: Api;
  readonly guard: Guard;
  log(line: string): void;
}

interface Run {
  readonly child: ChildProcess;
  readonly ended: AbortSignal;
}

const now = (): string => new Date().toISOString();

export class PodWorker {
  readonly pod: Pod;
  readonly address: string;
  /** Resolves when the Pod has been deleted. */
  readonly done: Promise<void>;
  /** How often the container has ended although the Pod was to stay. */
  crashes = 0;
  isReady = false;
  readonly #tools: PodTools;
  readonly #volumes: readonly string[];
  readonly #sandbox: Promise<Sandbox>;
  readonly #deletion = new AbortController();
  readonly #startTime = now();
  #readyChangedAt = now();
  #state: object = {};
  #starts = 0;
  #losesVolumes = false;
  #run: Run | undefined;
  #reports: Promise<void> = Promise.resolve();

  constructor(plan: SandboxPlan, tools: PodTools) {
    this.pod = plan.pod;
    this.address = plan.network.address;
    this.#tools = tools;
    this.#volumes = [...volumesOf(plan).values()];
    this.#sandbox = prepareSandbox(tools.api, plan);
    this.done = this.#live().finally(() => rmSync(plan.folder, { recursive: true, force: true }));
  }

  get isDeleted(): boolean {
    return this.#deletion.signal.aborted;
  }

  /** Begins a graceful deletion. */
  terminate(graceSeconds: number): void {
    if (this.isDeleted) return;
    this.#tools.log('kubelet: the Pod is deleted');
    this.#deletion.abort();
    void this.#stopContainer(graceSeconds);
  }

  /** Ends the Pod as the loss of its machine would. */
  destroy(): void {
    this.#deletion.abort();
    this.killContainer();
  }

  /** Also empties its volumes, before a successor can claim them. */
  destroyWithVolumes(): void {
    this.#losesVolumes = true;
    this.destroy();
  }

  killContainer(): void {
    this.#run?.child.kill('SIGKILL');
  }

  /** Like `kubectl exec`, for a script of Node.js. Resolves to its standard output. */
  async exec(...words: readonly string[]): Promise<string> {
    const { options, env } = await this.#sandbox;
    const child = spawn(process.execPath, [...options, ...words], { env, detached: true });
    const streams = [text(child.stdout), text(child.stderr)] as const;
    const [output, errors, [code]] = await Promise.all([...streams, once(child, 'close')]);
    if (code !== 0) throw new Error(`the command has ended with ${code}: ${errors}`);
    return output;
  }

  async #live(): Promise<void> {
    const sandbox = await this.#sandbox;
    let exitCode = 0;
    for (let level = 0; !this.isDeleted; level++) {
      const began = performance.now();
      exitCode = await this.#runContainer(sandbox);
      if (this.isDeleted) break;
      this.crashes++;
      if (performance.now() - began > FORGET_AFTER_MS) level = 0;
      this.#report({ waiting: { reason: 'CrashLoopBackOff' } });
      await pause(BACK_OFF_SECONDS[level] ?? BACK_OFF_SECONDS.at(-1)!, this.#deletion.signal);
    }
    if (this.#losesVolumes) for (const path of this.#volumes) rmSync(path, { recursive: true });
    this.#report({ terminated: { exitCode } }, exitCode === 0 ? 'Succeeded' : 'Failed');
    await this.#reports;
    const preconditions = { uid: this.pod.metadata.uid };
    await this.#send('DELETE', '', { gracePeriodSeconds: 0, preconditions });
  }

  async #runContainer({ options, env, script }: Sandbox): Promise<number> {
    const { guard } = this.#tools;
    const [container] = this.pod.spec.containers;
    // Linux shares the CPU among sessions, so one Pod's start does not starve all the others.
    const child = spawn(process.execPath, [...options, script], { env, detached: true });
    const end = new AbortController();
    guard.begun(child.pid!);
    this.#run = { child, ended: end.signal };
    this.#starts++;
    this.#tools.log(`kubelet: started ${container.image} at ${this.address}`);
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on('line', (line) => this.#tools.log(line));
    }
    this.#report({ running: { startedAt: now() } });
    void followProbes({
      container,
      host: this.address,
      signal: end.signal,
      setReady: (isReady) => this.#setReady(isReady) && this.#report(this.#state),
      failed: (probe) => {
        if (this.isDeleted) return;
        this.#tools.log(`kubelet: the ${probe} probe has failed`);
        void this.#stopContainer(this.pod.spec.terminationGracePeriodSeconds);
      },
    });
    const [code, signal] = (await once(child, 'close')) as [number | null, string | null];
    guard.ended(child.pid!);
    end.abort();
    this.#tools.log(`kubelet: the container has ended with ${code ?? signal}`);
    this.#setReady(false);
    return code ?? 137;
  }

  /** The grace period includes `preStop`. */
  async #stopContainer(graceSeconds: number): Promise<void> {
    if (this.#run === undefined) return;
    const { child, ended } = this.#run;
    const hookSeconds = this.pod.spec.containers[0].lifecycle?.preStop?.sleep.seconds ?? 0;
    void pause(hookSeconds, ended).then(() => child.kill('SIGTERM'));
    await pause(graceSeconds, ended);
    child.kill('SIGKILL');
  }

  /** Returns whether that is a change. */
  #setReady(isReady: boolean): boolean {
    if (isReady === this.isReady) return false;
    this.isReady = isReady;
    this.#readyChangedAt = now();
    this.#tools.log(`kubelet: ${isReady ? 'ready' : 'not ready'}`);
    return true;
  }

  #report(state: object, phase = 'Running'): void {
    this.#state = state;
    const [{ name, image }] = this.pod.spec.containers;
    const [ready, ip] = [this.isReady, reportedAddress(this.address)];
    const condition = {
      status: ready ? 'True' : 'False',
      lastTransitionTime: this.#readyChangedAt,
    };
    const restartCount = Math.max(0, this.#starts - 1);
    const status = {
      phase,
      startTime: this.#startTime,
      podIP: ip,
      podIPs: [{ ip }],
      conditions: ['Ready', 'ContainersReady'].map((type) => ({ type, ...condition })),
      containerStatuses: [{ name, image, imageID: image, ready, restartCount, state }],
    };
    const body = { metadata: { uid: this.pod.metadata.uid }, status };
    this.#reports = this.#reports.then(() => this.#send('PATCH', '/status', body));
  }

  /** The Pod may no longer exist, or a successor may have its name. */
  async #send(method: string, suffix: string, body: object): Promise<void> {
    const { namespace, name } = this.pod.metadata;
    const path = `/api/v1/namespaces/${namespace}/pods/${name}${suffix}`;
    await until(`${method} ${path}`, () =>
      this.#tools.api.text(method, path, body).catch((error: unknown) => {
        if (error instanceof ApiError && GONE.includes(error.status)) return true;
        this.#tools.log(`kubelet: ${String(error)}`);
        return false;
      }),
    );
  }
}
