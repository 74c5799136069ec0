/** The Worker's side: opens any backend, and serves the calls of the program's thread. */
import type { MessagePort } from 'node:worker_threads';
import { HoldfastError, stopPlan, type StopPlan } from '../../base/index.ts';
import type { LogLevel, NodeLogger } from '../../node/index.ts';
import type { OwnChannel } from '../../protocol/index.ts';
import { dnsServersInUse, type ClientProgram } from '../../wire/index.ts';
import type { Backend, NodeView, OpenBackend } from '../backends/backend.ts';
import { Handle, type HandleParts } from '../handle.ts';
import { Leaderships } from '../leaderships.ts';
import type { EffectLimits, LocalDefinition } from '../local-machines.ts';
import type { NodeStop } from '../node-stop.ts';
import { programThread } from '../serving/program-thread.ts';
import type { NodeSetup } from '../setup/setup.ts';
import { plainMetrics, type Hello, type NodeCall, type ProgramCalls } from './contract.ts';
import type { StartedBackend, Ways, WorkerCalls, WorkerReads } from './contract.ts';
import type { ThreadClock } from './environment.ts';
import { watchHandlers } from './handler-watch.ts';
import { PortCalls, sentError, type SentError } from './port-calls.ts';
import { serveEndpoint } from './port-endpoints.ts';
import { shareLeadership } from './shared-leadership.ts';

/** What a Worker runs. */
export interface Hosted extends Pick<HandleParts, 'environment'> {
  readonly backend: Backend;
  readonly setup: Pick<NodeSetup, 'registry'> & {
    readonly server: Pick<NodeSetup['server'], 'clusterName' | 'settings' | 'machines' | 'tls'>;
  };
  readonly log: NodeLogger;
  readonly signal?: AbortSignal | undefined;
}

/** @param toProgram passes a line to the program's option `log`, if it has that */
export type Prepare = (toProgram: ((level: LogLevel, line: string) => void) | undefined) => Hosted;

/** The result of `machine` has this internal method beside its public ones. */
interface ForwardsEffects {
  forwardEffects(port: MessagePort, limits: EffectLimits): Promise<void>;
}

export class BackendHost implements WorkerCalls {
  readonly program: PortCalls<ProgramCalls>;
  readonly #clock: ThreadClock;
  readonly #hello: Hello;
  readonly #prepare: Prepare;
  readonly #aborted = new AbortController();
  /** Those of all nodes that this process runs, one after another. */
  readonly #leading = new Leaderships('the node in a Worker');
  readonly #left = Promise.withResolvers<void>();
  /** `start` sets these two. Until that resolves, the program calls only `abortStart`. */
  #hosted!: Hosted;
  #opened!: OpenBackend;
  #node: NodeView | undefined;
  /** Stays open for as long as a replica's present node runs. */
  #ownChannel: OwnChannel | undefined;
  /** A client that records the outcomes of effects. Only a program with effects needs it. */
  #effects: { readonly handle: Handle; readonly stopper: NodeStop } | undefined;
  #runningHandlers = 0;

  constructor(clock: ThreadClock, hello: Hello, prepare: Prepare) {
    this.#clock = clock;
    this.#hello = hello;
    this.#prepare = prepare;
    this.program = new PortCalls(hello.calls, this);
    this.program.notify('serving');
  }

  async start(isServer: boolean): Promise<StartedBackend> {
    const toProgram = (level: LogLevel, line: string): void =>
      this.program.notify('log', level, line);
    this.#hosted = this.#prepare(this.#hello.hasLog ? toProgram : undefined);
    const { backend, setup, signal: given } = this.#hosted;
    const hosts = (node: NodeView | undefined): void => {
      this.#node = node;
      node?.leading.forwardTo(this.#leading);
    };
    const signal = AbortSignal.any([this.#aborted.signal, ...(given ? [given] : [])]);
    this.#opened = await backend.open({ signal, isServer, hosts });
    if (this.#opened.node !== undefined) hosts(this.#opened.node);
    void new PortCalls(this.#hello.reads, this.#reads(), this.#hello.responses);
    const { stop, isEphemeral, hasBackups = false, shared, mode } = backend;
    const { clusterName, tls, settings } = setup.server;
    return {
      stop,
      isEphemeral,
      hasBackups,
      status: this.#node?.status(),
      shared,
      isReplica: mode === 'replica',
      clusterName,
      tls,
      dnsServers: dnsServersInUse(),
      requestTimeoutMs: settings.requestTimeoutMs,
      ways: this.ways(),
    };
  }

  abortStart(): void {
    this.#aborted.abort();
  }

  async run(): Promise<SentError | undefined> {
    const node = { leading: this.#leading, status: () => this.#node?.status() };
    shareLeadership(node, this.#hosted.setup.server.settings.electionTimeoutMs, {
      clock: this.#clock,
      memory: this.#hello.leadership,
      report: (term, number) => this.program.notify('leadership', term, number),
    });
    this.#watchProgram();
    let failure: HoldfastError | undefined;
    void this.#opened.failed?.then((why) => {
      failure = why;
      return why && this.stop(stopPlan({ handOverMs: 0, stopTimeoutMs: undefined }));
    });
    await this.#left.promise;
    return failure && sentError(failure);
  }

  /** Without a thread, a program that hangs would lose its leadership too. */
  #watchProgram(): void {
    const { node } = this.#opened;
    if (node === undefined) return;
    // The program may hang before its first response.
    let isRead = true;
    const ping = async () => (isRead = await this.program.call('readsLeaderships'));
    const work = (): string | undefined => {
      if (this.#runningHandlers > 0) return "the state machines' side effects";
      return isRead ? 'the work of `leaderships()`' : undefined;
    };
    void this.#left.promise.then(watchHandlers(this.#clock, node, ping, work));
  }

  stop(plan: StopPlan): Promise<void> {
    const { handle, stopper } = this.#effects ?? {};
    stopper?.shorten(plan);
    const leaving = handle?.stop({ handOver: plan.handOverMs }) ?? this.#opened.leave(plan);
    return leaving.finally(this.#left.resolve);
  }

  announceLeaving(handOverMs: number): void {
    this.#opened.announceLeaving?.(handOverMs);
  }

  hurryBackups(): void {
    this.#opened.hurryBackups?.();
  }

  ways(): Ways {
    const { replica, others } = this.#opened;
    const events = { response: () => undefined, closed: () => (this.#ownChannel = undefined) };
    this.#ownChannel ??= replica?.own.open(events, undefined);
    const direct = this.#ownChannel?.direct;
    return {
      addresses: (replica ?? others)?.addresses() ?? [],
      identity: this.#ownChannel?.identity,
      localRevision: direct?.suits('local', 0) ? direct.revision : -1,
    };
  }

  openEndpoint(port: MessagePort, address: string, isDetour: boolean): void {
    const way = isDetour ? this.#opened.others! : this.#opened;
    serveEndpoint(port, (events) => way.open(address, events));
  }

  openOwn(port: MessagePort, clusterId: string, program: ClientProgram | undefined): void {
    const isSame = this.ways().identity?.clusterId === clusterId;
    const { own } = this.#opened.replica!;
    serveEndpoint(port, (events) => (isSame ? own.open(events, program) : undefined));
  }

  async invoke(call: NodeCall, ...args: unknown[]): Promise<unknown> {
    return await Reflect.apply(this.#opened.node![call], undefined, args);
  }

  log(level: LogLevel, line: string): void {
    this.#hosted.log.write(level, line);
  }

  async handleEffects(name: string, port: MessagePort, limits: EffectLimits): Promise<void> {
    const definition = this.#hosted.setup.server.machines.find((one) => one.name === name);
    if (definition === undefined) {
      const remedy = 'give `Holdfast.serveThread` its definition in `machines`';
      const text = `the node has no state machine ${name}: ${remedy}`;
      throw new HoldfastError('invalid-argument', text);
    }
    const { handle } = (this.#effects ??= this.#newHandle());
    const machine = handle.machine(definition as unknown as LocalDefinition<ForwardsEffects>);
    this.#runningHandlers += 1;
    await machine.forwardEffects(port, limits).finally(() => (this.#runningHandlers -= 1));
  }

  #newHandle(): { handle: Handle; stopper: NodeStop } {
    const { backend, setup, environment, log } = this.#hosted;
    const handle = new Handle({
      name: this.#opened.node!.id,
      route: this.#opened,
      settings: setup.registry,
      environment,
      timers: this.#clock.timers,
      log,
      leaderships: this.#leading,
    });
    return { handle, stopper: handle.attach(this.#opened, backend) };
  }

  #reads(): WorkerReads {
    const { link, node } = this.#opened;
    const { log } = this.#hosted;
    return {
      status: () => this.#node?.status(),
      metrics: (report) => {
        programThread.report = report;
        return this.#node && plainMetrics(this.#node.metrics());
      },
      logLevel: () => log.level,
      setLogLevel: (level) => void (log.level = level),
      certificateExpiresAt: () => node?.certificateExpiresAt(),
      renewCertificates: (tls) => this.#node!.renewCertificates(tls),
      renewOffline: (sessions, ttlMs) => link.renewOffline?.(sessions, ttlMs) === true,
    };
  }
}
