/**
 * What `Holdfast.start` returns, around a simulated node. The clients, `Leaderships` and the
 * steps of a stop are the real code. The node itself keeps running until the program exits.
 */
import { HoldfastError, type StopPlan } from '../../../src/base/index.ts';
import { embeddedRegistry } from '../../../src/client/embedded.ts';
import type { OtherNodes } from '../../../src/client/link/detour.ts';
import type { RegistrySettings } from '../../../src/client/values/settings.ts';
import { ClientNode, type ClientNodeEnvironment } from '../../../src/embed/client-node.ts';
import { Leaderships, type LeadingNode } from '../../../src/embed/leaderships.ts';
import { LocalMachines } from '../../../src/embed/local-machines.ts';
import { NodeStop, type Stoppable } from '../../../src/embed/node-stop.ts';
import type { HoldfastNode } from '../../../src/embed/registry-node.ts';
import type { LeaderLease, LogLevel, NodeStatus } from '../../../src/node/index.ts';
import type { ChannelEvents, OpenChannel } from '../../../src/protocol/index.ts';
import { CLUSTER_NAME } from '../application.ts';
import type { SimulatedNode } from '../node.ts';
import type { ProgramThread } from './thread.ts';

/** The node's setting `stopTimeoutMs`. It is short, so that runs reach the end of a stuck stop. */
export const STOP_TIMEOUT_MS = 200;
/** A replica's option `handOver`. */
export const HAND_OVER_MS = 1_500;

/** The members of a `HoldfastNode` that programs and the code of a Worker use. */
export type HostedNode = Pick<
  HoldfastNode,
  'id' | 'address' | 'registry' | 'jobs' | 'stopped' | 'status' | 'leaderships' | 'stop'
> &
  Stoppable;

export interface HostedParts {
  readonly node: SimulatedNode;
  /** The thread that the node shares with its own client. */
  readonly thread: ProgramThread;
  readonly settings: RegistrySettings;
  readonly connect: ClientNodeEnvironment['connect'];
  /** The members to use while the node is cut off from the leader. */
  readonly others?: OtherNodes | undefined;
  /** Asks the leader to transfer its leadership. Returns false if that is not possible now. */
  readonly transfer: () => boolean;
}

/** Opens in-process channels to the node. */
export function channelsTo({ node, thread }: Pick<HostedParts, 'node' | 'thread'>): OpenChannel {
  return (events) => node.openChannel!(eventsOn(thread, events));
}

/**
 * The events of a channel may settle promises. Once faults have ended, a node outlives its program,
 * whose client must then get nothing more.
 */
function eventsOn(thread: ProgramThread, events: ChannelEvents): ChannelEvents {
  return {
    response: (response) => {
      thread.world.wakeFully();
      if (!thread.over) events.response(response);
    },
    closed: (reason) => {
      thread.world.wakeFully();
      if (!thread.over) events.closed(reason);
    },
  };
}

function leadershipsOf({ node, thread }: HostedParts): Leaderships {
  const leaderships = new Leaderships(node.id);
  node.onLeadership = (term, lease) => {
    thread.world.wakeFully();
    leaderships.changed(term, lease && waking(lease, thread));
  };
  node.onLeadership(...node.led);
  return leaderships;
}

/** Returns the lease with a listener that may settle promises. */
function waking(lease: LeaderLease, { world }: ProgramThread): LeaderLease {
  return {
    get leftMs(): number {
      return lease.leftMs;
    },
    watch: (listener) => lease.watch(listener && (() => (world.wakeFully(), listener()))),
  };
}

/** A node with fixed peers. Like the real one, it closes its own client when it stops. */
export function embeddedNode(parts: HostedParts): HostedNode & LeadingNode {
  const { node, thread, settings } = parts;
  const leaderships = leadershipsOf(parts);
  const { registry } = embeddedRegistry({
    openChannel: channelsTo(parts),
    nodeId: node.id,
    clusterName: CLUSTER_NAME,
    environment: thread,
    settings,
    tls: undefined,
    ...(parts.others && { others: parts.others }),
  });
  let onStopped!: (why: undefined) => void;
  const effects = new LocalMachines(notSimulated, leaderships, notSimulated, thread.timers);
  const stopper = new NodeStop(
    { handOverMs: undefined, stopTimeoutMs: STOP_TIMEOUT_MS },
    {
      now: () => thread.now(),
      program: { client: () => registry, effects, leaderships },
      leave: () => Promise.resolve(onStopped(undefined)),
    },
  );
  return {
    id: node.id,
    address: node.address,
    registry,
    jobs: registry.jobs,
    stopped: new Promise((resolve) => (onStopped = resolve)),
    status: () => node.raft.status(),
    leading: leaderships,
    leaderships: (options) => leaderships.read(options),
    stopper,
    stop: () => stopper.stop(),
  };
}

/**
 * A replica that is a member for good, so its hand-over moves only the leadership. Its registry
 * follows the leader.
 */
export class MemberReplica extends ClientNode {
  readonly stopped: Promise<undefined>;
  readonly certificateExpiresAt = undefined;
  logLevel: LogLevel = 'info';
  readonly #parts: HostedParts;
  #onStopped!: (why: undefined) => void;

  constructor(parts: HostedParts) {
    const { node, thread, connect, settings } = parts;
    const { id, address } = node;
    const leaderships = leadershipsOf(parts);
    const machines = new LocalMachines(notSimulated, leaderships, notSimulated, thread.timers);
    const environment = { client: thread, connect };
    const stop = { handOverMs: HAND_OVER_MS, stopTimeoutMs: STOP_TIMEOUT_MS };
    super({ environment, id, address, leaderships, machines, stop });
    this.#parts = parts;
    this.stopped = new Promise((resolve) => (this.#onStopped = resolve));
    const cluster = { clusterName: CLUSTER_NAME, clusterId: '', tls: undefined };
    const open = (events: ChannelEvents) => node.openOwn(eventsOn(thread, events));
    this.connect(() => this.members(), { ...cluster, registry: settings, own: { address, open } });
  }

  status(): NodeStatus {
    return this.#parts.node.raft.status();
  }

  hurryBackups(): void {
    // These nodes have none.
  }

  announceLeaving(): void {
    if (this.status().role === 'leader') this.#parts.transfer();
  }

  /** A leader waits for a successor that never comes. */
  protected leave({ handOverMs }: StopPlan): void {
    const end = (): void => this.#onStopped(undefined);
    if (this.status().role === 'leader') this.#parts.thread.setTimer(handOverMs, end);
    else end();
  }

  readonly metrics: () => never = notSimulated;
  readonly log: () => never = notSimulated;
  readonly waitForLeader: () => never = notSimulated;
  readonly saveSnapshot: () => never = notSimulated;
  readonly renewCertificates: () => never = notSimulated;
}

function notSimulated(): never {
  throw new HoldfastError('internal', 'a simulated program cannot make this call');
}
