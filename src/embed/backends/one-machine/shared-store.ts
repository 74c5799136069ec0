/**
 * One store for the processes of one machine. Whichever has its lock runs the node, and all are
 * clients of that node. Nothing polls: a process tries the lock whenever its link needs a
 * connection, and the end of the holder closes all connections.
 */
import { backoffMs, FIRST_LEVEL, HoldfastError, messageOf, supports } from '../../../base/index.ts';
import { WrongProgramError, type LogLevel } from '../../../base/index.ts';
import { rejectionCode, statusIn, type EndpointEvents } from '../../../client/link/link.ts';
import type { OwnNode } from '../../../client/link/own-endpoint.ts';
import type { RetryingLink } from '../../../client/link/retrying-link.ts';
import { fixedDeadline } from '../../../client/time/call-deadline.ts';
import type { Channel, StatusReport } from '../../../protocol/index.ts';
import { onAbort } from '../../../system/index.ts';
import type { BackendEvents, NodeControls, NodeView, OpenBackend } from '../backend.ts';
import { sharedLink, type SharedLinkOptions } from './shared-link.ts';
import type { Holder } from '../../../log-store/lock/holder-file.ts';

export interface StoreNode
  extends Omit<NodeView, 'status'>, Pick<NodeControls, 'address' | 'status' | 'change'> {
  readonly openOwn: OwnNode['open'];
  readonly stop: () => Promise<void>;
  readonly stopped: Promise<HoldfastError | undefined>;
}

export interface StoreLock {
  /** Publishes the node's address to the other processes. */
  publish(node: StoreNode): Promise<void>;
  release(): Promise<void>;
}

/** The machine around a shared store. A simulation replaces it. */
export interface SharedStoreHost extends SharedLinkOptions {
  /** The name of the service. */
  readonly name: string;
  readonly hasSecret?: boolean;
  /** Names what this process lacks to take over from a node with that status, if anything. */
  readonly lacks?: (status: StatusReport) => string | undefined;
  readonly log: (level: LogLevel, line: string) => void;
  /** Resolves to undefined if another process has the lock. */
  readonly lock: () => Promise<StoreLock | undefined>;
  /** Resolves when the node takes calls. */
  readonly startNode: (signal: AbortSignal) => Promise<StoreNode>;
  readonly holder: () => Holder | undefined;
  /** Names what may keep this process from reaching a holder that works, if anything. */
  readonly obstacleTo?: (holder: Holder) => string | undefined;
  /** Rejects if this process must not begin with another one as the holder. */
  readonly checkHolder?: (holder: Holder) => Promise<void>;
  /**
   * Connects to the holder, if the node at its address belongs to its cluster.
   * @param own the node of this process, while it runs one
   */
  readonly dial: (holder: Holder, events: EndpointEvents, own: OwnNode | undefined) => Channel;
}

type Role =
  /** After a failure of its own node, a process leaves the lock to others until `notBeforeMs`. */
  | { readonly type: 'client'; readonly notBeforeMs: number; readonly why?: string }
  /** It tries the lock, and with it runs the node. `tried` resolves once there is one to dial. */
  | { readonly type: 'holder'; readonly tried: Promise<void>; readonly over: Promise<void> };

const CLIENT: Role = { type: 'client', notBeforeMs: -Infinity };
const RESTART = { firstMs: 250, maxMs: 10_000 };
/** A holder that cannot be reached for this long is named in the log. */
const STALLED_MS = 2_000;

/** Resolves when this process has reached the store's node, which may be its own. */
export async function openSharedStore(
  host: SharedStoreHost,
  events: BackendEvents,
): Promise<OpenBackend> {
  const store = await reachHolder(host, events);
  const holder = store.isHolder ? undefined : host.holder();
  try {
    if (holder !== undefined) await host.checkHolder?.(holder);
    return store;
  } catch (error) {
    await store.leave();
    throw error;
  }
}

async function reachHolder(host: SharedStoreHost, events: BackendEvents): Promise<SharedStore> {
  const store = new SharedStore(host, events);
  const status = { request: { type: 'status' }, repeatable: true } as const;
  for (;;) {
    try {
      const deadline = fixedDeadline(host.environment, 60_000, events.signal);
      const result = await store.link.call({ ...status, deadline });
      const lack = host.lacks?.(statusIn(result));
      if (lack === undefined) return store;
      throw new WrongProgramError(`they need ${lack}`);
    } catch (error) {
      const { code } = error as HoldfastError;
      if (code !== 'closed' && code !== 'aborted' && rejectionCode(code) === undefined) continue;
      await store.leave();
      const cause = code === 'closed' ? await store.failed : error;
      if (!(cause instanceof WrongProgramError)) throw cause;
      const remedy =
        'Run code that has it. While that runs, `holdfast machine drop` removes a state machine. ' +
        'In development, you can delete that folder instead';
      const text = `this program cannot use the data in ${host.path}: ${cause.lack}. ${remedy}`;
      throw new HoldfastError('wrong-version', text, { cause });
    }
  }
}

class SharedStore implements OpenBackend {
  readonly link: RetryingLink;
  readonly #failure = Promise.withResolvers<HoldfastError>();
  readonly failed: Promise<HoldfastError> = this.#failure.promise;
  readonly #host: SharedStoreHost;
  readonly #events: BackendEvents;
  readonly #leaving = new AbortController();
  #role: Role = CLIENT;
  #own: OwnNode | undefined;
  #failures = 0;
  /** Undefined until the first connection. */
  #clusterId: string | undefined;
  /** The holder that this process waits for. It has no `pid` while it opens the store. */
  #awaited: { readonly pid: number | undefined; readonly cancel: () => void } | undefined;

  constructor(host: SharedStoreHost, events: BackendEvents) {
    this.#host = host;
    this.#events = events;
    this.link = sharedLink(host, this.open);
  }

  get isHolder(): boolean {
    return this.#own !== undefined;
  }

  readonly open = (_address: string, events: EndpointEvents): Channel => {
    let channel: Channel | undefined;
    let isClosed = false;
    void this.#tryToHold().then(() => isClosed || (channel = this.#dial(events)));
    return {
      get direct() {
        return channel?.direct;
      },
      send: (request) => channel?.send(request),
      close: () => {
        isClosed = true;
        channel?.close();
      },
    };
  };

  readonly leave = async (): Promise<void> => {
    this.link.close();
    this.#leaving.abort();
    this.#endWatch();
    if (this.#role.type === 'holder') await this.#role.over;
  };

  #tryToHold(): Promise<void> {
    if (this.#role.type === 'holder') return this.#role.tried;
    const mayTry = this.#host.environment.now() >= this.#role.notBeforeMs;
    if (!mayTry || this.#leaving.signal.aborted) return Promise.resolve();
    const { promise: tried, resolve: onTried } = Promise.withResolvers<void>();
    const over = this.#hold(onTried)
      .then(
        () => (this.#role = CLIENT),
        (error: HoldfastError) => (this.#role = this.#afterFailure(error)),
      )
      .then(() => onTried());
    this.#role = { type: 'holder', tried, over };
    return tried;
  }

  /** Runs the node until this process leaves, if the lock is free. Rejects if the node fails. */
  async #hold(onServing: () => void): Promise<void> {
    const { signal } = this.#leaving;
    const lock = await this.#host.lock();
    if (lock === undefined) return;
    this.#endWatch();
    let node: StoreNode | undefined;
    const ignoreAbort = onAbort(signal, () => void node?.stop());
    try {
      node = await this.#host.startNode(signal);
      if (signal.aborted) return;
      // If the store's first holder ended before it led, jobs would wait for `levelDelayMs`.
      const level = node.status().level?.level ?? FIRST_LEVEL;
      if (!supports(level, 'jobs'))
        await node.change({ type: 'raiseLevel' }, { timeoutMs: 60_000 });
      await lock.publish(node);
      this.#own = { address: node.address, open: node.openOwn };
      this.#events.hosts(node);
      onServing();
      const why = await node.stopped;
      if (why !== undefined) throw why;
    } finally {
      ignoreAbort();
      this.#own = undefined;
      await node?.stop();
      this.#events.hosts(undefined);
      await lock.release();
    }
  }

  #afterFailure(error: HoldfastError): Role {
    const { environment, log } = this.#host;
    const why = `its node has failed: ${messageOf(error)}`;
    if (this.#clusterId === undefined || error.code === 'wrong-cluster') this.#fail(error);
    else if (!this.#leaving.signal.aborted) log('error', `${why}. This process tries again`);
    const notBeforeMs = environment.now() + backoffMs(RESTART, this.#failures++);
    return { type: 'client', notBeforeMs, why };
  }

  #dial(events: EndpointEvents): Channel | undefined {
    const { name, path } = this.#host;
    const holder = this.#host.holder();
    if (holder === undefined) {
      const why = this.#role.type === 'client' ? this.#role.why : undefined;
      if (why === undefined) this.#watch(holder);
      events.closed(why ?? 'another process is opening this store');
    } else if (holder.name !== name) {
      const text = `${path} has the data of the service ${holder.name}: give each its own \`data\``;
      this.#fail(new HoldfastError('configuration-mismatch', text));
    } else if (holder.hasSecret === true && this.#host.hasSecret !== true) {
      const fact = `process ${holder.pid} holds it with a secret, and this one has none`;
      const remedy =
        'give all the same HOLDFAST_SECRET. To remove it, stop that process first, and start ' +
        'once with HOLDFAST_INSECURE=true';
      events.closed(`${fact}: ${remedy}`, 'wrong-certificate', 'secret');
    } else if (holder.clusterId !== (this.#clusterId ?? holder.clusterId)) {
      const text = `${path} was deleted or replaced while this process used it`;
      this.#fail(new HoldfastError('data-directory', `${text}: restart the process`));
    } else {
      this.#watch(holder);
      const watched: EndpointEvents = {
        ...events,
        opened: (...node) => {
          this.#clusterId = holder.clusterId;
          this.#endWatch();
          events.opened(...node);
        },
        // Any node may have taken the port of a holder that was killed.
        closed: (reason, code, fault) =>
          events.closed(
            `process ${holder.pid} holds it: ${reason}`,
            code === 'wrong-cluster' ? undefined : code,
            fault,
          ),
      };
      return this.#host.dial(holder, watched, this.#own);
    }
    return undefined;
  }

  /** Warns once of each other process that keeps this one waiting. */
  #watch(holder: Holder | undefined): void {
    const isKnown = this.#awaited !== undefined && this.#awaited.pid === holder?.pid;
    if (isKnown || this.#role.type === 'holder') return;
    this.#endWatch();
    const cancel = this.#host.environment.setTimer(STALLED_MS, () => this.#warnOf(holder));
    this.#awaited = { pid: holder?.pid, cancel };
  }

  #endWatch(): void {
    this.#awaited?.cancel();
    this.#awaited = undefined;
  }

  #warnOf(holder: Holder | undefined): void {
    const fact = holder
      ? `process ${holder.pid} on ${holder.host} holds ${this.#host.path}, and does not respond`
      : `another process is still opening ${this.#host.path}`;
    const causes = holder
      ? (this.#host.obstacleTo?.(holder) ?? 'Is it blocked, or paused at a breakpoint?')
      : 'It may be loading or moving much data, or be paused';
    this.#host.log('warn', `${fact}, so calls wait. ${causes}`);
  }

  #fail(why: HoldfastError): void {
    this.link.giveUp(why.message);
    this.#failure.resolve(why);
  }
}
