/** A page that a message, a comment or an alert cites exists, also for released versions. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { faultOf } from './links.ts';

/** The alerts of release 0.4.0, without "Holdfast". Each cites its section of the runbooks. */
const RELEASED_ALERTS = `BackupOld CallsRefused CertificateEnds ClientsRefused DeadLetters DiskFails
  EffectOld EventLoopBlocked FewVoters MachineDiverged ManyElections MemberLagging MemberUnreachable
  NodeDown NoLeader NoQuorum QuotaNearLimit QuotaRefusals ReplicaNotReady Restarts SessionsNearLimit
  SessionsRefused SlowDisk SnapshotFails StateFull StateNearLimit TwoClusters Unhealthy`;

const RELEASED = [
  'docs/deployment.md',
  'docs/reference/configuration.md',
  'docs/reference/metrics.md',
  'docs/releasing.md',
  'docs/replicas.md#a-majority-of-replicas-is-lost',
  'docs/runbooks.md#an-entry-stops-every-node',
  'docs/security.md',
  'docs/upgrades.md',
  ...RELEASED_ALERTS.split(/\s+/).map((name) => `docs/runbooks.md#holdfast${name.toLowerCase()}`),
];

const faultsOf = (citations: readonly string[]): string[] =>
  citations.flatMap((citation) => faultOf('README.md', citation) ?? []);

test('the pages that released versions cite still exist', () => {
  assert.deepEqual(faultsOf(RELEASED), []);
});

test('the pages that the code and the deployment files cite exist', () => {
  const citations = ['src', 'adapters', 'jepsen-lite', 'examples', 'deploy']
    .flatMap((folder) => readdirSync(folder, { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8'))
    .flatMap((text) => text.match(/\bdocs\/[\w./-]+\.md(#[\w-]+)?/g) ?? []);
  assert.ok(citations.length > 30, `${citations.length} citations seen`);
  assert.deepEqual(faultsOf(citations), []);
});

test('each cell of the table of guarantees names rules, which have tests', () => {
  const page = readFileSync('docs/developers/how-to/production.md', 'utf8');
  const spec = readFileSync('SPEC.md', 'utf8');
  const rows = page.match(/^\|.*/gm)!.slice(2);
  assert.equal(rows.length, 4);
  for (const row of rows) {
    const [, setup, ...cells] = row.slice(0, -1).split('|');
    const name = /[a-z][a-z ]*[a-z]/.exec(setup!)![0];
    const rules = RegExp(`^${name}: (.*)`, 'm').exec(page)![1]!.split(';');
    assert.equal(rules.length, cells.length, name);
    for (const id of rules.flatMap((one) => one.trim().split(' ')))
      assert.ok(spec.includes(`**${id}**`), id);
  }
});
