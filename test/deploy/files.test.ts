/** Quick checks of the files in `deploy`. `npm run test:deploy` runs them. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { parseConfig } from '../../src/cli/config/config-file.ts';
import { checkConfig } from '../../src/cli/config/load.ts';
import { SETTING_NAMES } from '../../src/settings/setting-tables.ts';
import { fromEnvironment } from '../../src/cli/config/sources.ts';
import { startOptions } from '../../src/cli/config/start-options.ts';
import { defaultSettings, Holdfast, MemoryLogStore } from '../../src/index.ts';

type Variables = Readonly<Record<string, string>>;

const SECRET = 's'.repeat(32);

/** Throws unless `serve` starts with these variables and this file. */
function check(environment: Variables, path?: string): void {
  const variables = fromEnvironment(environment, SETTING_NAMES, (name) =>
    assert.fail(`${name} is no setting`),
  );
  const file =
    path === undefined ? new Map() : parseConfig(readFileSync(path, 'utf8'), path, SETTING_NAMES);
  const { values } = checkConfig([variables, file]);
  const secret = environment['HOLDFAST_SECRET'] === undefined ? undefined : SECRET;
  Holdfast.check({ ...startOptions(values), secret, store: new MemoryLogStore() });
}

/** The variables of a container in Kubernetes. Those that refer to other objects are 'x'. */
function variablesOf({ env }: { env: readonly Variables[] }): Variables {
  return Object.fromEntries(env.map(({ name, value = 'x' }) => [name, value]));
}

test('every YAML file in deploy parses', () => {
  const paths = readdirSync('deploy', { recursive: true, encoding: 'utf8' });
  for (const path of paths.filter((one) => /\.ya?ml$/.test(one))) {
    for (const document of parseAllDocuments(readFileSync(join('deploy', path), 'utf8'))) {
      assert.deepEqual([...document.errors, ...document.warnings], [], path);
    }
  }
});

test('commands in compose.yaml are lists of words', () => {
  const text = readFileSync('deploy/docker/compose.yaml', 'utf8');
  const { services }: { services: Record<string, { healthcheck?: { test: unknown[] } }> } = parse(
    text,
    { merge: true },
  );
  const checks = Object.values(services).flatMap(({ healthcheck }) => healthcheck?.test ?? []);
  assert.ok(checks.length > 0);
  for (const word of checks) assert.equal(typeof word, 'string', JSON.stringify(word));
});

test('serve takes the settings of the containers in compose.yaml', () => {
  const text = readFileSync('deploy/docker/compose.yaml', 'utf8');
  const { services }: { services: Record<string, { environment: Variables }> } = parse(text, {
    merge: true,
  });
  for (const id of ['a', 'b', 'c']) {
    const { environment = {} } = services[id] ?? {};
    assert.equal(environment['HOLDFAST_ID'], id);
    assert.match(environment['HOLDFAST_SECRET']!, /^\$\{HOLDFAST_SECRET:\?/, 'it has no default');
    check(environment, 'deploy/docker/node.yaml');
  }
});

test('serve takes the settings of the pods', () => {
  const path = 'deploy/kubernetes/node.yaml';
  const { peers }: { peers: Variables } = parse(readFileSync(path, 'utf8'));
  const set = parse(readFileSync('deploy/kubernetes/statefulset.yaml', 'utf8'));
  const { name, replicas, serviceName } = { ...set.metadata, ...set.spec };
  const ids = Array.from({ length: replicas }, (_, i) => `${name}-${i}`);
  assert.deepEqual(Object.keys(peers), ids);
  for (const id of ids) {
    assert.equal(peers[id], `${id}.${serviceName}.holdfast.svc:7400`);
    check({ ...variablesOf(set.spec.template.spec.containers[0]), HOLDFAST_ID: id }, path);
  }
});

test('[SECRET-1403] no shipped file opens a node or its metrics', () => {
  const paths = readdirSync('deploy', { recursive: true, encoding: 'utf8' });
  for (const path of paths.filter((one) => /\.\w+$|Dockerfile$/.test(one)))
    assert.doesNotMatch(readFileSync(join('deploy', path), 'utf8'), /insecure|public.metrics/i);
  for (const path of ['deploy/docker/node.yaml', 'deploy/kubernetes/node.yaml']) {
    const own = { HOLDFAST_ID: 'a', HOLDFAST_PEERS: 'a=a:7400' };
    assert.throws(() => check(own, path), /beyond loopback/);
  }
});

test('[SECRET-1403] the pods and their backups use the Secret that the manual makes', () => {
  const page = readFileSync('docs/operators/how-to/kubernetes.md', 'utf8');
  for (const path of ['statefulset.yaml', 'backup/backup.yaml']) {
    const text = readFileSync(join('deploy/kubernetes', path), 'utf8');
    const [, name, key] = /HOLDFAST_SECRET\s+valueFrom:\s+.*name: (\S+), key: (\w+)/.exec(text)!;
    assert.ok(page.includes(`create secret generic ${name} --from-literal=${key}=`), path);
  }
});

test('[NODE-88] each supervisor waits as long as it allows its nodes to stop', () => {
  const graceOf = {
    'systemd/holdfast@.service': /^TimeoutStopSec=(\d+)$/m,
    'docker/compose.yaml': /stop_grace_period: (\d+)s$/m,
    'kubernetes/statefulset.yaml': /terminationGracePeriodSeconds: (\d+)$/m,
  };
  for (const [path, grace] of Object.entries(graceOf)) {
    const text = readFileSync(join('deploy', path), 'utf8');
    const [, reported = ''] = /HOLDFAST_STOP_TIMEOUT_MS(?:=|: '|\s+value: ')(\d+)/.exec(text) ?? [];
    assert.equal(Number(reported), 1000 * Number(grace.exec(text)?.[1]), path);
    check({
      HOLDFAST_ID: 'a',
      HOLDFAST_LISTEN: 'localhost:7400',
      HOLDFAST_STOP_TIMEOUT_MS: reported,
    });
  }
});

const objectsIn = (name: string) =>
  parseAllDocuments(readFileSync(`deploy/kubernetes-embedded/${name}.yaml`, 'utf8')).map((one) =>
    one.toJS(),
  );

test('[REPLICA-56] the StatefulSet claims volumes, and finds pods that are not ready', () => {
  const [{ spec }] = objectsIn('statefulset');
  const { containers, terminationGracePeriodSeconds } = spec.template.spec;
  const [{ env, lifecycle, volumeMounts }] = containers;
  const variables = variablesOf({ env });
  check(variables);
  const headless = objectsIn('services').find((one) => one.spec.clusterIP === 'None');
  const { metadata, spec: service } = headless;
  assert.equal(variables['HOLDFAST_DISCOVER'], `dns:${metadata.name}:${service.ports[0].port}`);
  assert.equal(service.publishNotReadyAddresses, true);
  assert.deepEqual(service.selector, spec.template.metadata.labels);
  // Pods from before Holdfast have the labels of the workload's selector.
  assert.notDeepEqual(service.selector, spec.selector.matchLabels);
  assert.ok(variables['HOLDFAST_CLUSTER']);
  const secret = env.find(({ name }: Variables) => name === 'HOLDFAST_SECRET');
  const { name: object, key } = secret.valueFrom.secretKeyRef;
  const page = readFileSync('docs/operators/how-to/deploy-replicas.md', 'utf8');
  assert.ok(page.includes(`kubectl create secret generic ${object} --from-literal=${key}=`));
  assert.ok(page.includes(`Holdfast.service('${variables['HOLDFAST_CLUSTER']}')`));
  assert.equal(spec.podManagementPolicy, 'Parallel');
  assert.equal(spec.serviceName, metadata.name);
  const [claim] = spec.volumeClaimTemplates;
  const { mountPath } = volumeMounts.find(({ name }: Variables) => name === claim.metadata.name);
  assert.ok(variables['HOLDFAST_DATA']!.startsWith(`${mountPath}/`));
  const stopSeconds = 20 + defaultSettings.stopTimeoutMs! / 1000;
  assert.ok(terminationGracePeriodSeconds > lifecycle.preStop.sleep.seconds + stopSeconds);
});

test('each alert names its section of the runbooks', () => {
  const headings = readFileSync('docs/operators/runbooks/alerts.md', 'utf8').matchAll(
    /^### (\w+)$/gm,
  );
  const sections = new Set([...headings].map(([, title = '']) => title));
  const { groups } = parse(readFileSync('deploy/prometheus/holdfast.rules.yml', 'utf8'));
  for (const { alert, annotations } of groups.flatMap(({ rules }: { rules: unknown }) => rules)) {
    assert.ok(sections.delete(alert), `docs/operators/runbooks/alerts.md has no section ${alert}`);
    assert.equal(annotations.runbook, `docs/operators/runbooks/alerts.md#${alert.toLowerCase()}`);
  }
  assert.deepEqual([...sections], [], 'sections without an alert');
});
