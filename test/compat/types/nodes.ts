/** Nodes in this process, and clients of a cluster. */
import * as hf from 'holdfast';
import * as hc from 'holdfast/client';
import {
  is,
  signal,
  bytes,
  call,
  verify,
  backup,
  save,
  registryOptions,
  connectOptions,
  member,
  wait,
  query,
  serverTls,
  settings,
  limits,
  serviceLimits,
} from './options.ts';
import { Env, Machine, Store } from './own-classes.ts';

export async function starts(): Promise<void> {
  const start: hf.StartOptions = {
    id: '',
    listen: '',
    advertise: '',
    peers: { a: '' },
    routes: { a: '' },
    clusterName: '',
    store: new Store(),
    settings,
    tls: serverTls,
    log: (level: hf.LogLevel, line: string) => void [level, line],
    environment: new Env(),
    signal,
  };
  const registryNode: hf.RegistryNodeOptions = {
    ...start,
    limits,
    serviceLimits,
    registry: registryOptions,
  };
  const machineNode: hf.StateMachineNodeOptions = { ...start, stateMachine: new Machine() };
  const node: hf.HoldfastNode = await hf.Holdfast.start(registryNode);
  const machine: hf.StateMachineNode = await hf.Holdfast.start(machineNode);
  for (const one of [node, machine] satisfies hf.EmbeddedNode[]) {
    is<[string, string, Promise<hf.HoldfastError | undefined>]>([one.id, one.address, one.stopped]);
    is<readonly hf.MemberStatus[]>(one.members());
    await one.addMember(member, wait);
    await one.promote('a', wait);
    await one.demote('a', wait);
    await one.removeMember('a', wait);
    await one.transfer('a', wait);
    is<string>(await one.waitForLeader(wait));
    nodeStatus(one.status());
    await one.stop();
    await one[Symbol.asyncDispose]();
  }
  is<Uint8Array>(await machine.propose(bytes, wait));
  is<Uint8Array>(await machine.query(bytes, query));
  is<hf.Registry>(node.registry);
  is<AsyncIterable<Uint8Array>>(node.backup(backup));
}

export async function restores(): Promise<void> {
  const restore: hf.RestoreOptions = {
    file: '',
    store: new Store(),
    id: '',
    peers: { a: '' },
    clusterName: '',
    bumpRevision: 1,
  };
  const restored: hf.RestoredBackup = await hf.restoreBackup(restore);
  is<[string, string, number, number, number]>([
    restored.digest,
    restored.clusterName,
    restored.revision,
    restored.keys,
    restored.endedSessions,
  ]);
  const held: hf.DirectoryLock = await hf.lockDirectory('');
  await held.release();
}

export async function connects(): Promise<void> {
  const client: hc.HoldfastClient = await hc.connect(connectOptions);
  const statuses: readonly hf.EndpointStatus[] = await client.status(call);
  is<readonly hf.EndpointStatus[]>(await hf.statusOf(connectOptions));
  for (const { endpoint, status, error } of statuses) {
    is<[string, string | undefined]>([endpoint, error]);
    if (status !== undefined) statusReport(status);
  }
  is<readonly hf.MemberStatus[]>(await client.members(call));
  await client.addMember(member, call);
  await client.promote('a', call);
  await client.demote('a', call);
  await client.removeMember('a', call);
  await client.transfer('a', call);
  is<number>(await hf.saveBackup(client.backup(backup), '', save));
  await client.close();
  await client[Symbol.asyncDispose]();
}

export async function caresForReplicas(care: hf.ReplicaCare): Promise<void> {
  const found: hf.Verification = await care.verify(verify);
  is<[number, number, number, boolean, boolean, string]>([
    found.index,
    found.revision,
    found.keys,
    found.diverged,
    found.majority,
    found.reference,
  ]);
  for (const one of found.members satisfies readonly hf.VerifiedMember[]) {
    is<
      [
        string,
        'equal' | 'diverged' | 'unreachable' | 'behind',
        string | undefined,
        number | undefined,
        number,
        boolean,
        string,
      ]
    >([one.id, one.state, one.root, one.revision, one.differing, one.more, one.note]);
    for (const {
      key,
      keyBytes,
      name,
      kind,
    } of one.differences satisfies readonly hf.ReplicaDifference[])
      is<[string, Uint8Array, string, 'missing' | 'extra' | 'different']>([
        key,
        keyBytes,
        name,
        kind,
      ]);
  }
  await care.quarantine('a', call);
  await care.endQuarantine('a', call);
  await care.reinstall('a', call);
}

export async function inspects(): Promise<void> {
  const inspected: hf.BackupReport = await hf.inspectBackup('');
  const { clusterName, clusterId, node, revision, index, clusterTime, savedAt }: hf.BackupMetadata =
    inspected;
  is<[string, string, string, number, number, number, number, number, number, number]>([
    clusterName,
    clusterId,
    node,
    revision,
    index,
    clusterTime,
    savedAt,
    inspected.bytes,
    inspected.keys,
    inspected.sessions,
  ]);
}

function nodeStatus(status: hf.NodeStatus): void {
  is<[string, string, string, number, string | undefined, string | undefined]>([
    status.id,
    status.address,
    status.role,
    status.term,
    status.leader,
    status.leaderAddress,
  ]);
  is<number[]>([
    status.commitIndex,
    status.appliedIndex,
    status.snapshotIndex,
    status.firstIndex,
    status.lastIndex,
    status.clusterTime,
    status.pendingCommands,
  ]);
  is<[string, string, string, hf.Membership | undefined, string | undefined, string | undefined]>([
    status.clusterId,
    status.storeId,
    status.store,
    status.membership,
    status.transferTo,
    status.unhealthy,
  ]);
}

function statusReport(report: hf.StatusReport): void {
  is<string[]>([
    report.id,
    report.address,
    report.role,
    report.leader,
    report.leaderAddress,
    report.store,
    report.storeId,
    report.clusterName,
    report.clusterId,
    report.unhealthy,
  ]);
  is<number[]>([
    report.term,
    report.commitIndex,
    report.appliedIndex,
    report.snapshotIndex,
    report.lastIndex,
    report.revision,
  ]);
  for (const { id, address, role } of report.members)
    is<[string, string, 'voter' | 'learner']>([id, address, role]);
}
