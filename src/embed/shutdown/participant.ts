/** The part that one node takes in the shutdown of its process. */
import { messageOf, stopPlan, type StopSettings } from '../../base/index.ts';
import type { NodeLogger } from '../../node/index.ts';
import { MAX_TIMER_MS, systemTimers } from '../../system/index.ts';
import type { EmbeddedNode } from '../embedded-node.ts';
import type { NodeStop, Stoppable } from '../node-stop.ts';
import { Drains } from './drains.ts';
import type { ShutdownSettings } from './options.ts';

export type StartedNode = Pick<EmbeddedNode, 'stop' | 'stopped'> & Stoppable;

export class Participant {
  readonly settings: ShutdownSettings;
  readonly log: NodeLogger;
  /** Whether a drain has thrown, or the node has failed during the shutdown. */
  hasFailed = false;
  readonly #abortStart = new AbortController();
  /** Applies until the node has started. A Worker's settings are known only then. */
  readonly #stopSettings: StopSettings;
  #starting: Promise<unknown> = Promise.resolve();
  /** Undefined until the start has resolved, and after the node has stopped by itself. */
  #node: StartedNode | undefined;
  #stopper: NodeStop | undefined;
  #drains: Drains | undefined;
  #cleanups: Drains | undefined;

  constructor(settings: ShutdownSettings, stopSettings: StopSettings, log: NodeLogger) {
    this.settings = settings;
    this.#stopSettings = stopSettings;
    this.log = log;
  }

  /** Returns the longest time from the signal to the end of the process. */
  limitMs(serviceDrainMs: number): number {
    const plan = this.#stopper?.planAtSignal(serviceDrainMs);
    return (plan ?? stopPlan({ ...this.#stopSettings, serviceDrainMs })).exitMs;
  }

  /** Starts the node, with a signal that the shutdown aborts. */
  start<Node extends StartedNode>(start: (signal: AbortSignal) => Promise<Node>): Promise<Node> {
    const starting = start(this.#abortStart.signal).then((node) => {
      this.#started(node);
      return node;
    });
    this.#starting = starting.catch(() => undefined);
    return starting;
  }

  #started(node: StartedNode): void {
    this.#node = node;
    this.#stopper = node.stopper;
    this.#drains = new Drains(node, 'onShutdown', (error) => {
      this.hasFailed = true;
      const next = 'The shutdown continues. Fix the drain function that threw';
      this.log.write('error', `the service has failed to drain: ${messageOf(error)}. ${next}`);
    });
    this.#cleanups = new Drains(node, 'afterShutdown', (error) => {
      this.hasFailed = true;
      this.log.write('error', `afterShutdown: ${messageOf(error)}. Fix the function that threw`);
    });
    if (this.settings.drain !== undefined) this.#drains.add(this.settings.drain);
    void node.stopped.then(() => (this.#node = undefined));
  }

  /**
   * Gives up a start that still waits. Otherwise lets the service and jobs drain, while a replica
   * hands its role over.
   *
   * @param serviceDrainMs the longest `drainTimeout` in this process
   */
  async drain(serviceDrainMs: number): Promise<void> {
    this.#abortStart.abort();
    const node = this.#node;
    void node?.stopped.then((why) => (this.hasFailed ||= why !== undefined));
    node?.stopper.prepare(node.stopper.planAtSignal(serviceDrainMs));
    const drains = this.#drains;
    if (drains === undefined) return;
    const drainTimeoutMs = Math.min(this.settings.drainTimeoutMs, MAX_TIMER_MS);
    node?.stopper.drainFunctions(drainTimeoutMs);
    await new Promise<void>((resolve) => {
      const cancel = systemTimers.setTimer(drainTimeoutMs, () => {
        const remedy = 'End open streams in its drain function, or raise shutdown.drainTimeout';
        this.log.write('warn', `the service has not drained in ${drainTimeoutMs} ms. ${remedy}`);
        resolve();
      });
      void drains.run().then(cancel).then(resolve);
    });
  }

  /** Replaces `drain` at a watcher's restart. Jobs and the functions of locks get no time. */
  async drainForRestart(): Promise<void> {
    this.#abortStart.abort();
    this.settings.returnWork?.();
    const stopper = this.#node?.stopper;
    stopper?.prepare(stopper.planAtSignal(0));
    await this.#drains?.run();
  }

  async stop(): Promise<void> {
    await this.#starting;
    const node = this.#node;
    await Promise.all([node?.stop(), node?.stopped]);
  }

  async cleanUp(): Promise<void> {
    await this.#cleanups?.run();
  }
}
