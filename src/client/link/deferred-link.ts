/** A link that exists before its cluster is known, so that a registry can be handed out early. */
import { HoldfastError, type Consistency } from '../../base/index.ts';
import type { DirectReads } from '../../protocol/index.ts';
import { abortError, WaitEnd } from '../time/waiting.ts';
import type { CallOutcome, Link, LinkCall, LinkResult } from './link.ts';
import type { WatchAttachment, WatchSubscriber } from './link.ts';

interface Waiter {
  readonly resume: (link: Link) => void;
  readonly fail: (error: HoldfastError) => void;
}

/** Holds calls and watches back, in their order, until `attach` supplies the real link. */
export class DeferredLink implements Link {
  readonly #onDemand: () => void;
  readonly #waiters = new Set<Waiter>();
  readonly #subscriptions: ((link: Link) => void)[] = [];
  #link: Link | undefined;

  /** @param onDemand called for each call that has to wait. It leads to `attach` or `reject`. */
  constructor(onDemand: () => void) {
    this.#onDemand = onDemand;
  }

  attach(link: Link): void {
    this.#link = link;
    for (const subscribe of this.#subscriptions.splice(0)) subscribe(link);
    for (const waiter of this.#takeWaiters()) waiter.resume(link);
  }

  /** Fails the calls that wait now. Later ones wait again. */
  reject(error: HoldfastError): void {
    for (const waiter of this.#takeWaiters()) waiter.fail(error);
  }

  get nodeId(): string {
    return this.#link?.nodeId ?? '';
  }

  get clusterId(): string {
    return this.#link?.clusterId ?? '';
  }

  get isLeaderless(): boolean {
    return this.#link?.isLeaderless === true;
  }

  get mayHaveFollower(): boolean {
    return this.#link === undefined || this.#link.mayHaveFollower === true;
  }

  get revision(): number {
    return this.#link?.revision ?? 0;
  }

  get level(): number {
    return this.#link?.level ?? 0;
  }

  get localAddress(): string | undefined {
    return this.#link?.localAddress;
  }

  get renewOffline(): Link['renewOffline'] {
    return this.#link?.renewOffline;
  }

  onArrival(check: () => void): void {
    this.#subscribe((link) => link.onArrival(check));
  }

  onRestore(listener: () => void): void {
    this.#subscribe((link) => link.onRestore?.(listener));
  }

  call(call: LinkCall): Promise<LinkResult> {
    return new Promise((onResponse, failed) => this.begin(call, { onResponse, failed }));
  }

  begin(call: LinkCall, outcome: CallOutcome): void {
    if (this.#link !== undefined) return this.#link.begin(call, outcome);
    const { signal } = call.deadline;
    const late = 'the service is still starting: await its start() before the first call';
    const end = new WaitEnd().onAbortOf(signal, () => abortError(signal!, 'the call'));
    call.deadline.limit(end, () => new HoldfastError('timeout', late));
    const waiter: Waiter = {
      resume: (link) => {
        end.dispose();
        link.begin(call, outcome);
      },
      fail: (error) => {
        end.dispose();
        outcome.failed(error);
      },
    };
    if (end.error !== undefined) return waiter.fail(end.error);
    end.signal.addEventListener('abort', () => {
      if (this.#waiters.delete(waiter)) waiter.fail(end.error!);
    });
    this.#wait(waiter);
  }

  direct(consistency: Consistency, minRevision: number): DirectReads | undefined {
    return this.#link?.direct?.(consistency, minRevision);
  }

  watch(subscriber: WatchSubscriber): WatchAttachment {
    if (this.#link !== undefined) return this.#link.watch(subscriber);
    let attached: WatchAttachment | undefined;
    const waiter: Waiter = {
      resume: (link) => (attached = link.watch(subscriber)),
      fail: (error) => subscriber.ended(error),
    };
    this.#wait(waiter);
    return {
      credit: (bytes) => attached?.credit(bytes),
      progress: (revision) => attached?.progress(revision),
      resume: () => attached?.resume(),
      renew: () => attached?.renew(),
      close: () => void (this.#waiters.delete(waiter) || attached?.close()),
    };
  }

  close(): void {
    this.#link?.close();
    this.reject(new HoldfastError('closed', 'the service was stopped before it had started'));
  }

  #subscribe(subscribe: (link: Link) => void): void {
    if (this.#link === undefined) this.#subscriptions.push(subscribe);
    else subscribe(this.#link);
  }

  #wait(waiter: Waiter): void {
    this.#waiters.add(waiter);
    this.#onDemand();
  }

  #takeWaiters(): Waiter[] {
    const waiters = [...this.#waiters];
    this.#waiters.clear();
    return waiters;
  }
}
