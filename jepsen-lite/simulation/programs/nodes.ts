/**
 * The backends of simulated nodes. The handle around them is the real code, with its client,
 * leaderships and stop. The node itself keeps running until the program exits.
 */
import { HoldfastError } from '../../../src/base/index.ts';
import type { OtherNodes } from '../../../src/client/link/detour.ts';
import type { OwnNode } from '../../../src/client/link/own-endpoint.ts';
import type { RegistrySettings } from '../../../src/client/values/settings.ts';
import type { Backend, NodeControls, OpenBackend } from '../../../src/embed/backends/backend.ts';
import { Leaderships } from '../../../src/embed/leaderships.ts';
import type { ThreadRoute } from '../../../src/embed/thread/environment.ts';
import type { LeaderLease } from '../../../src/node/index.ts';
import type { ChannelEvents, OpenChannel } from '../../../src/protocol/index.ts';
import type { SimulatedNode } from '../node.ts';
import { routeTo } from '../own-route.ts';
import type { ProgramThread } from './thread.ts';

/** The node's setting `stopTimeoutMs`. It is short, so that runs reach the end of a stuck stop. */
export const STOP_TIMEOUT_MS = 200;
/** A replica's option `handOver`. */
export const HAND_OVER_MS = 1_500;

export interface HostedParts {
  readonly node: SimulatedNode;
  /** The thread that the node shares with its own client. */
  readonly thread: ProgramThread;
  readonly settings: RegistrySettings;
  /** Returns the route of a network client on that thread. */
  readonly connect: (own: OwnNode) => ThreadRoute;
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

export function backendOf(mode: 'fixed' | 'replica', parts: HostedParts): Backend {
  const handOverMs = mode === 'replica' ? HAND_OVER_MS : undefined;
  return {
    mode,
    description: '',
    isEphemeral: false,
    stop: { handOverMs, stopTimeoutMs: STOP_TIMEOUT_MS },
    open: () => Promise.resolve(mode === 'replica' ? memberReplica(parts) : fixedPeer(parts)),
  };
}

function fixedPeer(parts: HostedParts): OpenBackend {
  const { node, thread: environment, settings, others } = parts;
  const route = routeTo(node, channelsTo(parts), { environment, settings }, others);
  return { ...route, node: controlsOf(parts), others, leave: () => Promise.resolve() };
}

/** A replica that is a member for good, so its hand-over moves only the leadership. */
function memberReplica(parts: HostedParts): OpenBackend {
  const { node, thread, connect, transfer } = parts;
  const open = (events: ChannelEvents) => node.openOwn(eventsOn(thread, events));
  const own = { address: node.address, open };
  const leads = (): boolean => node.raft.status().role === 'leader';
  return {
    ...connect(own),
    node: controlsOf(parts),
    replica: { own, addresses: () => [] },
    announceLeaving: () => void (leads() && transfer()),
    // A leader waits for a successor that never comes.
    leave: ({ handOverMs }) =>
      new Promise((resolve) => (leads() ? thread.setTimer(handOverMs, resolve) : resolve())),
  };
}

function controlsOf(parts: HostedParts): NodeControls {
  const { node, thread, transfer } = parts;
  return {
    id: node.id,
    address: node.address,
    leading: leadershipsOf(parts),
    log: { level: 'info', write: (level, line) => thread.log(level, line) },
    status: () => node.raft.status(),
    transfer: () => Promise.resolve(transfer()),
    metrics: notSimulated,
    change: notSimulated,
    waitForLeader: notSimulated,
    saveSnapshot: notSimulated,
    certificateExpiresAt: notSimulated,
    renewCertificates: notSimulated,
  };
}

function notSimulated(): never {
  throw new HoldfastError('internal', 'a simulated program cannot make this call');
}
