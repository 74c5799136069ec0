/** The part that one node takes in the shutdown of its process. */
import { messageOf } from '../../base/index.ts';
import type { ClientJobs } from '../../client/jobs/jobs.ts';
import { GRACE_MS } from '../../client/jobs/run.ts';
import type { NodeLogger } from '../../node/index.ts';
import { MAX_TIMER_MS, systemTimers } from '../../system/index.ts';
import { ClientNode } from '../client-node.ts';
import type { EmbeddedNode } from '../embedded-node.ts';
import { ThreadNode } from '../thread/thread-node.ts';
import { Drains } from './drains.ts';
import type { ShutdownSettings } from './options.ts';

/** The options of a node that bound its `stop`. */
export interface StopTimes {
  readonly handOverMs: number;
  readonly stopTimeoutMs: number | undefined;
}

/** With the defaults this gives 29 s in all, and Kubernetes sends SIGKILL after 30 s. */
const MIN_STOP_MS = 9_000;
/** `stopTimeoutMs` is the time that a supervisor waits, so the process ends this much earlier. */
const EXIT_MARGIN_MS = 1_000;

export class Participant {
  readonly settings: ShutdownSettings;
  readonly log: NodeLogger;
  /** Whether a drain has thrown, or the node has failed during the shutdown. */
  hasFailed = false;
  readonly #abortStart = new AbortController();
  #times: StopTimes;
  #starting: Promise<unknown> = Promise.resolve();
  /** Undefined until the start has resolved, and after the node has stopped by itself. */
  #node: EmbeddedNode | undefined;
  #drains: Drains | undefined;

  constructor(settings: ShutdownSettings, times: StopTimes, log: NodeLogger) {
    this.settings = settings;
    this.#times = times;
    this.log = log;
  }

  /** The longest time from the signal to the end of the process. */
  get limitMs(): number {
    const { handOverMs, stopTimeoutMs = 0 } = this.#times;
    const stopMs = Math.max(MIN_STOP_MS, stopTimeoutMs - EXIT_MARGIN_MS);
    const { drainMs = -GRACE_MS } = this.#jobs?.worker ?? {};
    return Math.max(this.settings.drainTimeoutMs, handOverMs, drainMs + GRACE_MS) + stopMs;
  }

  get #jobs(): ClientJobs | undefined {
    return (this.#node as { readonly jobs?: ClientJobs } | undefined)?.jobs;
  }

  /** Starts the node, with a signal that the shutdown aborts. */
  start<Node extends EmbeddedNode>(start: (signal: AbortSignal) => Promise<Node>): Promise<Node> {
    const starting = start(this.#abortStart.signal).then((node) => {
      this.#started(node);
      return node;
    });
    this.#starting = starting.catch(() => undefined);
    return starting;
  }

  #started(node: EmbeddedNode): void {
    this.#node = node;
    // The options of a node in a Worker are known only now.
    if (node instanceof ThreadNode) this.#times = node.stopTimes;
    this.#drains = new Drains(node, (error) => {
      this.hasFailed = true;
      const next = 'The shutdown continues. Fix the drain function that threw';
      this.log.write('error', `the service has failed to drain: ${messageOf(error)}. ${next}`);
    });
    if (this.settings.drain !== undefined) this.#drains.add(this.settings.drain);
    void node.stopped.then(() => (this.#node = undefined));
  }

  /**
   * Gives up a start that still waits. Otherwise lets the service and jobs drain, while a replica
   * hands its role over.
   */
  async drain(): Promise<void> {
    this.#abortStart.abort();
    const node = this.#node;
    void node?.stopped.then((why) => (this.hasFailed ||= why !== undefined));
    void this.#jobs?.stop();
    if (node instanceof ClientNode) void node.beginHandOver();
    const drains = this.#drains;
    if (drains === undefined) return;
    const { drainTimeoutMs } = this.settings;
    await new Promise<void>((resolve) => {
      const cancel = systemTimers.setTimer(Math.min(drainTimeoutMs, MAX_TIMER_MS), () => {
        const remedy = 'End open streams in its drain function, or raise shutdown.drainTimeout';
        this.log.write('warn', `the service has not drained in ${drainTimeoutMs} ms. ${remedy}`);
        resolve();
      });
      void drains.run().then(cancel).then(resolve);
    });
  }

  async stop(): Promise<void> {
    await this.#starting;
    const node = this.#node;
    await Promise.all([node?.stop(), node?.stopped]);
  }
}
