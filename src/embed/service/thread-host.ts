/** The Worker's side of a service with `thread`: opens the usual backend, and serves its calls. */
import type { MessagePort } from 'node:worker_threads';
import { stopPlan, type HoldfastError, type StopPlan } from '../../base/index.ts';
import { defaultSettings, NodeLogger, type LogLevel } from '../../node/index.ts';
import type { OwnChannel } from '../../protocol/index.ts';
import { redirectStderr } from '../../system/index.ts';
import { dnsServersInUse, type ClientProgram } from '../../wire/index.ts';
import { Leaderships } from '../leaderships.ts';
import { programThread } from '../program-thread.ts';
import { plainMetrics, type Hello } from '../thread/contract.ts';
import { systemThreadClock } from '../thread/environment.ts';
import { HandlerWatch } from '../thread/handler-watch.ts';
import { PortCalls, sentError, type SentError } from '../thread/port-calls.ts';
import { serveEndpoint } from '../thread/port-endpoints.ts';
import { shareLeadership } from '../thread/shared-leadership.ts';
import type { NodeView, OpenBackend } from './backend.ts';
import { backendOf } from './backends.ts';
import type { BackendCalls, BackendReads, BackendSetup } from './thread-contract.ts';
import type { ServiceCalls, StartedBackend } from './thread-contract.ts';

const ignore = (): void => undefined;

export class BackendHost implements BackendCalls {
  readonly #hello: Hello;
  readonly #setup: BackendSetup;
  readonly #program: PortCalls<ServiceCalls>;
  readonly #aborted = new AbortController();
  /** Those of all nodes that this process runs, one after another. */
  readonly #leading: Leaderships;
  readonly #left: Promise<void>;
  #onLeft!: () => void;
  /** `start` sets it. Until that resolves, the program calls only `abortStart`. */
  #opened!: OpenBackend;
  #node: NodeView | undefined;

  constructor(hello: Hello, setup: BackendSetup) {
    this.#hello = hello;
    this.#setup = setup;
    this.#leading = new Leaderships(setup.name);
    this.#left = new Promise((resolve) => (this.#onLeft = resolve));
    this.#program = new PortCalls(hello.calls, this);
    programThread.ask = async () => {
      programThread.report = await this.#program.call('report');
    };
    // pm2 and loggers capture only the standard error of the program's thread.
    redirectStderr((line) => this.#program.notify('print', line));
    this.#program.notify('serving');
  }

  async start(): Promise<StartedBackend> {
    const { name, isServer } = this.#setup;
    const forward = (level: LogLevel, line: string): void =>
      this.#program.notify('log', level, line);
    const options = { ...this.#setup.options, ...(this.#hello.hasLog && { log: forward }) };
    // The program's thread has made the same backend, and has logged its warnings.
    const log = new NodeLogger({ log: ignore });
    const backend = backendOf(name, options, log, isServer);
    log.configure(options);
    const hosts = (node: NodeView | undefined): void => {
      this.#node = node;
      node?.leading.forwardTo(this.#leading);
    };
    this.#opened = await backend.open({ signal: this.#aborted.signal, isServer, hosts });
    void new PortCalls(this.#hello.reads, this.#reads(), this.#hello.responses);
    const { nodeId } = this.#opened;
    return { nodeId, status: this.#node?.status(), dnsServers: dnsServersInUse() };
  }

  abortStart(): void {
    this.#aborted.abort();
  }

  async run(): Promise<SentError | undefined> {
    const { electionTimeoutMs = defaultSettings.electionTimeoutMs } =
      this.#setup.options.settings ?? {};
    const node = { leading: this.#leading, status: () => this.#node?.status() };
    shareLeadership(node, electionTimeoutMs, {
      clock: systemThreadClock,
      memory: this.#hello.leadership,
      report: (term, number) => this.#program.notify('leadership', term, number),
    });
    this.#watchProgram();
    let failure: HoldfastError | undefined;
    void this.#opened.failed?.then((why) => {
      failure = why;
      return why && this.stop(stopPlan({ handOverMs: 0, stopTimeoutMs: undefined }));
    });
    await this.#left;
    return failure && sentError(failure);
  }

  /** Without a thread, a program that hangs would lose its leadership too. */
  #watchProgram(): void {
    const { node } = this.#opened;
    if (node === undefined) return;
    // The program may hang before its first response.
    let isRead = true;
    const ping = async () => (isRead = await this.#program.call('readsLeaderships'));
    const work = () => (isRead ? 'the work of `leaderships()`' : undefined);
    void new HandlerWatch(node, ping, work).during(this.#left);
  }

  stop(plan: StopPlan): Promise<void> {
    return this.#opened.leave(plan).finally(this.#onLeft);
  }

  openEndpoint(port: MessagePort, address: string): void {
    serveEndpoint(port, (events) => this.#opened.open(address, events));
  }

  openOwn(port: MessagePort, program: ClientProgram | undefined): void {
    serveEndpoint(port, (events) => this.#opened.replica?.own.open(events, program));
  }

  announceLeaving(handOverMs: number): void {
    this.#opened.announceLeaving?.(handOverMs);
  }

  hurryBackups(): void {
    this.#opened.hurryBackups?.();
  }

  #reads(): BackendReads {
    const { link, replica } = this.#opened;
    /** Stays open for as long as the replica's present node runs. */
    let own: OwnChannel | undefined;
    const events = { response: ignore, closed: () => (own = undefined) };
    const ownChannel = () => (own ??= replica?.own.open(events, undefined));
    return {
      status: () => this.#node?.status(),
      metrics: (report) => {
        programThread.report = report;
        return this.#node && plainMetrics(this.#node.metrics());
      },
      addresses: () => replica?.addresses() ?? [],
      ownIdentity: () => ownChannel()?.identity,
      suitsLocalReads: (revision) => ownChannel()?.direct?.suits('local', revision) === true,
      renewOffline: (sessions, ttlMs) => link.renewOffline?.(sessions, ttlMs) === true,
      renewCertificates: (tls) => this.#node!.renewCertificates(tls),
    };
  }
}
