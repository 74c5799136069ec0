/** What happens to every team's StatefulSet. Only `init` and lost volumes need a person. */
import assert from 'node:assert/strict';
import { connect } from '../../../src/client/index.ts';
import { until } from '../waits.ts';
import type { PodWorker } from './pod-worker.ts';
import { manifest, MAX_PODS, type Service } from './service.ts';

/** Resolves to a note for the log. */
export type Scenario = (service: Service) => Promise<string>;

/** A survivor may lack what was acknowledged this shortly before the others were killed. */
const UNREPLICATED_MS = 5_000;

const crashesOf = (pods: readonly PodWorker[]): number =>
  pods.reduce((sum, { crashes }) => sum + crashes, 0);
const imageOf = ({ pod }: PodWorker): string => pod.spec.containers[0].image;

async function establish(service: Service): Promise<void> {
  await service.apply();
  await service.rolledOut();
}

/** Waits until all Pods are replicas of one cluster with a leader, and with all its voters. */
async function healed(service: Service, image = 'app:1.0.0'): Promise<string> {
  await service.rolledOut();
  await service.writer.progress();
  const { pods, everyPod } = service;
  assert.deepEqual([...new Set(pods.map(imageOf))], [image]);
  const rows = await until('a cluster of all Pods', async () => {
    const all = await service.status();
    const voters = all.filter(({ replica }) => replica?.role === 'voter');
    const isWhole = all.length === pods.length && voters.length === 3;
    return isWhole && all.some(({ role }) => role === 'leader') && all;
  });
  assert.equal(new Set(rows.map(({ clusterId }) => clusterId)).size, 1, 'there is one cluster');
  const probed = service.log.filter((line) => line.includes('probe has failed'));
  assert.deepEqual(probed, [], 'the kubelet has restarted a container');
  const { acknowledged, failures, longestGapMs } = service.writer;
  const gapSeconds = (longestGapMs / 1_000).toFixed(1);
  const writes = `${acknowledged.length} writes, ${failures} failed`;
  return `${everyPod.length} Pods, ${writes}, the longest gap ${gapSeconds} s`;
}

async function healedWithoutLoss(service: Service, image?: string): Promise<string> {
  const note = await healed(service, image);
  assert.deepEqual(await service.writer.lost(), [], 'acknowledged writes are lost');
  return note;
}

/** For planned changes: no write fails, and no container crashes. */
async function undisturbed(service: Service, image?: string): Promise<string> {
  const note = await healedWithoutLoss(service, image);
  assert.equal(service.writer.failures, 0, 'writes have failed');
  assert.equal(crashesOf(service.everyPod), 0, 'containers have crashed');
  return note;
}

/** The Pods of a Deployment without Holdfast serve until the StatefulSet is ready. */
async function firstRollout(service: Service): Promise<string> {
  const { selector } = manifest('statefulset').spec as { selector: { matchLabels: object } };
  const containers = [{ name: 'app', image: 'app:without-holdfast' }];
  const spec = { containers, automountServiceAccountToken: false };
  const template = { metadata: { labels: selector.matchLabels }, spec };
  await service.api.call('POST', `/apis/apps/v1/namespaces/${service.namespace}/deployments`, {
    metadata: { name: 'app' },
    spec: { replicas: 3, selector, template },
  });
  await until('the old Pods', () => service.pods.filter(({ isReady }) => isReady).length === 3);
  await service.apply();
  await service.kubectl('delete', 'deployment/app');
  return undisturbed(service);
}

async function deploy(service: Service): Promise<string> {
  await establish(service);
  await service.release('1.0.1');
  return undisturbed(service, 'app:1.0.1');
}

async function newSecret(service: Service): Promise<string> {
  const { firstSecret: old, discover } = service;
  const next = old.toUpperCase();
  await establish(service);
  for (const secret of [`${old},${next}`, `${next},${old}`, next])
    await service.deploySecret(secret);
  await assert.rejects(connect({ discover, secret: old }), /another secret/);
  const page = await fetch(`http://${service.pods[0]!.address}:7401/ui/keys`);
  assert.equal(page.status, 404, 'the port of the probes serves data');
  return undisturbed(service);
}

/** A StatefulSet replaces no further Pod while one crashes, so the team deletes the bad ones. */
async function crashingRelease(service: Service): Promise<string> {
  await establish(service);
  await service.release('crash-10');
  await until('four crashes', () => crashesOf(service.everyPod) >= 4);
  const bad = service.pods.filter((pod) => imageOf(pod) !== 'app:1.0.0');
  await service.kubectl('rollout', 'undo', 'statefulset/app');
  const names = bad.map(({ pod }) => pod.metadata.name);
  await service.kubectl('delete', 'pod', ...names, '--wait=false', '--ignore-not-found');
  return `${bad.length} Pods had the release; ${await healedWithoutLoss(service)}`;
}

/** Starts three Pods, and resolves to the leader and one other. */
async function majorityOfThree(service: Service): Promise<PodWorker[]> {
  await establish(service);
  await healed(service);
  const { endpoint } = (await service.status()).find(({ role }) => role === 'leader')!;
  const isLeader = ({ address }: PodWorker): boolean => endpoint.startsWith(`${address}:`);
  return [service.pods.find(isLeader)!, service.pods.find((pod) => !isLeader(pod))!];
}

/** [DURABLE-3] */
async function lostVolumes(service: Service): Promise<string> {
  const victims = await majorityOfThree(service);
  const killedAtMs = performance.now();
  for (const victim of victims) victim.destroyWithVolumes();
  const words = await service.advised('recover');
  const printed = await until('the report', () => service.holdfast(...words));
  await service.holdfast(...words, '--abandon', /--abandon (\S+)$/m.exec(printed)![1]!);
  const note = await healed(service);
  const lost = await service.writer.lost();
  const mustBeKept = lost.filter(({ atMs }) => Math.abs(atMs - killedAtMs) > UNREPLICATED_MS);
  assert.deepEqual(mustBeKept, [], 'writes that the survivor had are lost');
  const { replica } = (await service.status()).find(({ role }) => role === 'leader')!;
  const kept = replica?.recovery?.keptRevision ?? assert.fail('the status reports no recovery');
  const unreported = lost.filter(({ revision }) => revision <= kept);
  assert.deepEqual(unreported, [], 'writes are lost that the status reports as kept');
  const report = new RegExp(`between revision ${kept} .*may be lost`);
  assert.ok(
    service.log.some((line) => report.test(line)),
    'the log reports no loss',
  );
  return `${lost.length} writes lost, and reported; ${note}`;
}

/** Their volumes are intact, so the cluster must wait for them, also through a back-off. */
async function killedContainers(service: Service): Promise<string> {
  const victims = await majorityOfThree(service);
  const clusterId = async (): Promise<unknown> => (await service.status())[0]!.clusterId;
  const before = await clusterId();
  for (const round of [1, 2, 3]) {
    service.note('$', 'two containers are killed');
    for (const victim of victims) victim.killContainer();
    await until('the end of the containers', () => crashesOf(victims) === 2 * round);
    await until('their restart', () => victims.every(({ isReady }) => isReady));
    await service.writer.progress();
  }
  const note = await healedWithoutLoss(service);
  assert.equal(await clusterId(), before, 'the cluster was given up');
  return note;
}

/** [DURABLE-4] At zero, only the volumes have the data. */
async function scaling(service: Service): Promise<string> {
  await establish(service);
  await service.scale(MAX_PODS);
  await healed(service);
  await service.scale(3);
  await undisturbed(service);
  await service.scale(0);
  await service.scale(3);
  return healedWithoutLoss(service);
}

/** The two other replicas must serve throughout the crash loop of the first new Pod. */
async function failingSuccessor(service: Service): Promise<string> {
  await establish(service);
  await service.release('fails');
  await until('three crashes', () => crashesOf(service.everyPod) >= 3);
  await service.writer.progress();
  const old = service.pods.filter((pod) => imageOf(pod) === 'app:1.0.0');
  assert.equal(old.length, 2, 'the rollout has gone on');
  await service.kubectl('rollout', 'undo', 'statefulset/app');
  const note = await healedWithoutLoss(service);
  assert.ok(
    old.every(({ isDeleted, crashes }) => !isDeleted && crashes === 0),
    'an old Pod has ended',
  );
  assert.equal(service.writer.failures, 0, 'writes have failed');
  return note;
}

/** The longest come first, since several run at a time. */
export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'new-secret': newSecret,
  scaling,
  'crashing-release': crashingRelease,
  'killed-containers': killedContainers,
  'lost-volumes': lostVolumes,
  deploy,
  'failing-successor': failingSuccessor,
  'first-rollout': firstRollout,
};
