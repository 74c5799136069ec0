/** Collects a node's metrics: its counters and histograms, and gauges of its current state. */
import { RELEASE } from '../base/index.ts';
import { gauge, type Metric, type Sample } from '../metrics/index.ts';
import type { Engine } from './engine.ts';
import type { Lifecycle } from './lifecycle.ts';
import type { Environment, NodeStatus } from './runtime/contract.ts';

const ROLES: readonly NodeStatus['role'][] = [
  'leader',
  'follower',
  'preCandidate',
  'candidate',
  'joining',
  'stopped',
];

/**
 * Returns the current values of all metrics. Those of the engine are absent until the node has
 * bootstrapped or joined a cluster.
 */
export function nodeMetrics(
  status: NodeStatus,
  { engine, instruments }: Lifecycle,
  environment: Environment,
): readonly Metric[] {
  // Replicas have new ids at each deploy, so the series of former members must not pile up.
  const members = Object.keys(status.membership?.members ?? {});
  const { sentBytes, receivedBytes, roundTrips, dropped } = instruments;
  for (const ofPeers of [sentBytes, receivedBytes, roundTrips, dropped]) ofPeers.retain(members);
  const counted = instruments.metrics.map(({ name, help, type, samples }) => {
    return { name, help, type, samples };
  });
  const present = engine === undefined ? [] : ofEngine(engine, environment.now());
  return [...ofStatus(status), ...present, ...counted];
}

function ofStatus(status: NodeStatus): readonly Metric[] {
  const { id, role, leader, term, membership, level } = status;
  const roles = ROLES.map((one) => ({ labels: { role: one }, value: Number(one === role) }));
  return [
    gauge(
      'holdfast_build_info',
      'Always 1. The labels are the node, its release and the kind of its log store.',
      [{ labels: { node: id, release: RELEASE, store: status.store }, value: 1 }],
    ),
    gauge(
      'holdfast_cluster_level',
      "The cluster's level: the version of the formats that its log may use.",
      level?.level ?? 0,
    ),
    gauge('holdfast_role', '1 for the role that this node has, 0 for each other role.', roles),
    gauge(
      'holdfast_has_leader',
      '1 if this node knows a leader, otherwise 0. Absent on a node that was removed.',
      status.removed === true ? [] : [{ value: flag(leader) }],
    ),
    gauge(
      'holdfast_is_leader',
      '1 if this node is the leader, otherwise 0.',
      Number(role === 'leader'),
    ),
    gauge(
      'holdfast_healthy',
      '0 while this node will not campaign, for example with a slow disk. `status` shows why.',
      [{ value: Number(status.unhealthy === undefined) }],
    ),
    gauge('holdfast_term', 'The current Raft term. Each election starts a new one.', term),
    gauge(
      'holdfast_members',
      'Members of the cluster, as this node knows them.',
      Object.keys(membership?.members ?? {}).length,
    ),
    gauge('holdfast_last_index', 'The index of the last log entry.', status.lastIndex),
    gauge('holdfast_commit_index', 'The index of the last committed entry.', status.commitIndex),
    gauge('holdfast_applied_index', 'The index of the last applied entry.', status.appliedIndex),
    gauge('holdfast_snapshot_index', 'The index of the newest snapshot.', status.snapshotIndex),
  ];
}

function ofEngine(engine: Engine, now: number): readonly Metric[] {
  const { raft, peers, reads, saver, capacity } = engine;
  const { id } = engine.context.runtime;
  const others = Object.keys(raft.membership.members).filter((one) => one !== id);
  const connected = others.map((peer) => {
    return { labels: { peer }, value: flag(peers.connected(peer as typeof id)) };
  });
  const { lastIndex, progress } = raft.status();
  // `match` is 0 for a member that has not responded yet, and the log may begin at a high index.
  const first = raft.firstIndex - 1;
  const lags = Object.entries(progress).map(([peer, { match }]) => {
    return { labels: { peer }, value: lastIndex - Math.max(match, first) };
  });
  const state = capacity.status();
  const last = saver.last;
  return [
    gauge(
      'holdfast_peer_connected',
      '1 if this member is connected to the node, otherwise 0.',
      connected,
    ),
    gauge(
      'holdfast_follower_lag_entries',
      "Entries in the leader's log that this member has not acknowledged yet.",
      lags,
    ),
    gauge(
      'holdfast_pending_commands',
      'Commands submitted to this node that still await their result.',
      engine.calls.pendingCommands,
    ),
    gauge(
      'holdfast_pending_command_bytes',
      'Total size of the commands that still await their result.',
      engine.calls.pendingBytes,
    ),
    gauge(
      'holdfast_pending_reads',
      'Reads submitted to this node that still await their result.',
      reads.length,
    ),
    gauge(
      'holdfast_state_bytes',
      'Memory that the replicated state uses.',
      known(state?.usedBytes),
    ),
    gauge(
      'holdfast_state_limit_bytes',
      'Memory limit of the replicated state: the smallest capacity among the members.',
      known(state?.limitBytes),
    ),
    gauge(
      'holdfast_snapshot_age_seconds',
      'Time since this node saved its last snapshot. Absent until it has saved one.',
      known(last && (now - last.atMs) / 1000),
    ),
    gauge(
      'holdfast_snapshot_save_seconds',
      'How long this node took to save its last snapshot.',
      known(last && last.tookMs / 1000),
    ),
  ];
}

function flag(value: unknown): number {
  return value === undefined ? 0 : 1;
}

/** Returns the one sample of a gauge, or none while its value is unknown. */
function known(value: number | undefined): readonly Sample[] {
  return value === undefined ? [] : [{ value }];
}
