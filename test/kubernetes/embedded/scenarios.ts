/** What happens to every team's Deployment. Each scenario must heal without a person. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../../../src/client/index.ts';
import { until } from '../waits.ts';
import type { PodWorker } from './pod-worker.ts';
import { manifest, type Service } from './service.ts';

/** Resolves to a note for the log. */
export type Scenario = (service: Service) => Promise<string>;

/** A little more than the default of `voteDelayMs`. */
const PROVEN_MS = 65_000;
/** A survivor may lack what was acknowledged this shortly before the others were killed. */
const UNREPLICATED_MS = 5_000;

const crashesOf = (pods: readonly PodWorker[]): number =>
  pods.reduce((sum, { crashes }) => sum + crashes, 0);
const imageOf = ({ pod }: PodWorker): string => pod.spec.containers[0].image;

/** Starts the service with this many Pods, and lets them run until they have proved themselves. */
async function establish(service: Service, replicas = 5): Promise<void> {
  await service.apply();
  await until('ready Pods', () => service.pods.every(({ isReady }) => isReady));
  await Promise.all([service.scale(replicas), sleep(PROVEN_MS)]);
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
    const isWhole = all.length === pods.length && voters.length === Math.min(3, pods.length);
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

/** The old Pods have the labels of the Deployment's selector, which cannot change. */
async function firstRollout(service: Service): Promise<string> {
  const { selector } = manifest('deployment').spec as { selector: { matchLabels: object } };
  const containers = [{ name: 'app', image: 'app:without-holdfast' }];
  const spec = { containers, automountServiceAccountToken: false };
  const template = { metadata: { labels: selector.matchLabels }, spec };
  await service.api.call('POST', `/apis/apps/v1/namespaces/${service.namespace}/deployments`, {
    metadata: { name: 'app' },
    spec: { replicas: 5, selector, template },
  });
  await service.rolledOut();
  await service.apply();
  return undisturbed(service);
}

async function deploy(service: Service): Promise<string> {
  await establish(service);
  await service.release('1.0.1');
  return undisturbed(service, 'app:1.0.1');
}

/** To save time, each of the three deploys replaces three Pods at once. */
async function newSecret(service: Service): Promise<string> {
  const { firstSecret: old, discover } = service;
  const next = old.toUpperCase();
  await service.apply();
  const spec = { replicas: 3, minReadySeconds: 0, strategy: { rollingUpdate: { maxSurge: 3 } } };
  await service.kubectl('patch', 'deployment/app', '-p', JSON.stringify({ spec }));
  await service.rolledOut();
  for (const secret of [`${old},${next}`, `${next},${old}`, next])
    await service.deploySecret(secret);
  await assert.rejects(connect({ discover, secret: old }), /another secret/);
  const page = await fetch(`http://${service.pods[0]!.address}:7401/ui/keys`);
  assert.equal(page.status, 404, 'the port of the probes serves data');
  return undisturbed(service);
}

/** The team rolls back after four crashes. */
async function crashingRelease(service: Service, seconds: number): Promise<string> {
  await establish(service);
  await service.release(`crash-${seconds}`);
  await until('four crashes', () => crashesOf(service.everyPod) >= 4);
  const left = service.pods.filter((pod) => imageOf(pod) === 'app:1.0.0').length;
  await service.kubectl('rollout', 'undo', 'deployment/app');
  return `${left} old Pods were left; ${await healedWithoutLoss(service)}`;
}

/** Starts three Pods, and resolves to the leader and one other. */
async function majorityOfThree(service: Service): Promise<PodWorker[]> {
  await establish(service, 3);
  await healed(service);
  const { endpoint } = (await service.status()).find(({ role }) => role === 'leader')!;
  const isLeader = ({ address }: PodWorker): boolean => endpoint.startsWith(`${address}:`);
  return [service.pods.find(isLeader)!, service.pods.find((pod) => !isLeader(pod))!];
}

async function killedPods(service: Service): Promise<string> {
  const victims = await majorityOfThree(service);
  const names = victims.map(({ pod }) => pod.metadata.name);
  const killedAtMs = performance.now();
  // A kubelet would still send SIGTERM after a deletion by force, and allow a hand-over.
  for (const victim of victims) victim.destroy();
  await service.kubectl('delete', 'pod', ...names, '--force', '--ignore-not-found');
  await until('new Pods', () => service.pods.length === 3);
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

async function scaling(service: Service): Promise<string> {
  await establish(service, 2);
  await service.scale(10);
  await healed(service);
  await service.scale(2);
  return undisturbed(service);
}

/** The one replica must serve throughout its successor's crash loop. */
async function failingSuccessor(service: Service): Promise<string> {
  await establish(service, 1);
  const [only] = service.pods;
  await service.release('fails');
  await until('three crashes', () => crashesOf(service.everyPod) >= 3);
  await service.writer.progress();
  await service.kubectl('rollout', 'undo', 'deployment/app');
  const note = await healedWithoutLoss(service);
  assert.ok(service.pods[0] === only && only?.crashes === 0, 'the old Pod has ended');
  assert.equal(service.writer.failures, 0, 'writes have failed');
  return note;
}

/** The longest come first, since several run at a time. */
export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'crash-60': (service) => crashingRelease(service, 60),
  deploy,
  'killed-containers': killedContainers,
  'killed-pods': killedPods,
  'first-rollout': firstRollout,
  scaling,
  'crash-10': (service) => crashingRelease(service, 10),
  'failing-successor': failingSuccessor,
  'new-secret': newSecret,
  'crash-1': (service) => crashingRelease(service, 1),
};
