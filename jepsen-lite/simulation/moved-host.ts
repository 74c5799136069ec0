/**
 * Observes a host that two clusters list: the one it left, and the one it should join. With an
 * empty disk it may join either of them, and then only that one relies on it. It must never belong
 * to both.
 */
import type { SimulatedCluster } from './cluster.ts';
import type { SimulatedHost, HostObservers } from './host.ts';

/** Observers that call the checks of the cluster that the host belongs to at the moment. */
export function observersOfMovedHost(
  joined: SimulatedCluster,
  host: SimulatedHost,
  left: SimulatedCluster,
  former: SimulatedHost,
): HostObservers {
  const [here, there] = [joined.observersOf(host), left.observersOf(former)];
  let clusterId = '';
  const belongsTo = (id: string): void => {
    if (clusterId !== '' && id !== '' && clusterId !== id) {
      const text = `${host.id} belongs to the cluster ${id}, and did to ${clusterId}`;
      joined.violations.report('one-cluster', `${text} on the same disk`, [host.id]);
    }
    clusterId = id === '' ? clusterId : id;
  };
  const now = (): HostObservers => {
    belongsTo(host.node?.briefStatus().clusterId ?? '');
    return clusterId !== '' && clusterId === left.clusterId ? there : here;
  };
  return {
    store: {
      opened: (recovered) => {
        // A host with an empty disk belongs to no cluster yet.
        if (recovered.snapshot === undefined) clusterId = '';
        belongsTo(recovered.snapshot?.membership.clusterId ?? '');
        left.state.begun(former.id);
        now().store.opened(recovered);
        host.storeId = recovered.storeId;
      },
      asked: (batch) => now().store.asked(batch),
      durable: (batch) => now().store.durable(batch),
      failed: (error) => now().store.failed(error),
      saved: (meta) => {
        belongsTo(meta.membership.clusterId);
        now().store.saved(meta);
      },
      reading: (meta) => now().store.reading(meta),
    },
    machine: {
      applying: () => now().machine.applying?.(),
      applied: (command, context, result) => now().machine.applied(command, context, result),
      levelLearned: (level, context) => now().machine.levelLearned(level, context),
      noted: (...noted) => now().machine.noted(...noted),
      cut: () => now().machine.cut(),
      snapshotThrew: (error) => now().machine.snapshotThrew(error),
      restored: (hash) => now().machine.restored(hash),
    },
    network: {
      sent: (message) => now().network.sent(message),
      delivered: (message, bytes) => now().network.delivered(message, bytes),
      lost: (from, to, why) => now().network.lost(from, to, why),
      repeated: () => now().network.repeated(),
      rejected: (from, to) => now().network.rejected(from, to),
      acceptedDamage: (from, to) => now().network.acceptedDamage(from, to),
    },
  };
}
