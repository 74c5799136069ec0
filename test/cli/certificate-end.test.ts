/** Certificates that expire, and a CA that expires before the certificates it has signed. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { runCli } from './run-cli.ts';
import { SecuredCluster } from './secured-cluster.ts';

const DAY = 86_400_000;
const read = (path: string): string => readFileSync(path, 'utf8');

function start(
  [ca, cert, key]: readonly [ca: string, cert: string, key: string],
  lines: string[],
): Promise<HoldfastNode> {
  return Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    tls: { ca: read(ca), cert: read(cert), key: read(key) },
    http: { listen: '127.0.0.1:0', tls: false },
    log: (level, line) => lines.push(`${level} ${line}`),
  });
}

test('[CONF-18] log, metric, status and live page report the expiry of the CA', async () => {
  await using files = new SecuredCluster(undefined);
  // The certificates that it signs are valid for a year.
  files.authority('ca', 2);
  files.trust('ca');
  for (const name of ['a', 'me']) files.certify(name);
  const lines: string[] = [];
  const paths = [files.path('trusted'), files.path('a.pem'), files.path('a.key')] as const;
  await using node = await start(paths, lines);
  files.addresses.set('a', node.address);

  const at = Date.parse(new X509Certificate(readFileSync(files.path('ca.pem'))).validTo);
  const days = Math.floor((at - Date.now()) / DAY);
  const when = `in ${days} ${days === 1 ? 'day' : 'days'}, at ${new Date(at).toISOString()}`;
  const remedy = 'replace it on all nodes and clients before then';
  const warning = `authority (CN=ca) expires ${when}: ${remedy}`;
  assert.equal(lines.filter((line) => line === `warn this node's ${warning}`).length, 1);
  const metric = node.metrics().find(({ name }) => name === 'holdfast_certificate_expires_seconds');
  assert.deepEqual(metric?.samples, [{ value: at / 1000 }]);
  assert.equal(node.certificateExpiresAt, at);
  const [status] = JSON.parse((await files.command('status', '-w', 'json')).stdout);
  assert.equal(status.note, warning);
  const http = /serves HTTP on (\S+)/.exec(lines.join('\n'))?.[1] ?? '';
  const view: unknown = await (await fetch(`http://${http}/ui/cluster`)).json();
  assert.equal((view as { nodes: { certificate: string }[] }).nodes[0]?.certificate, warning);
});

test('[CONF-18] a command says that a certificate has ended, not that one is missing', async () => {
  const fixtures = 'test/transport/fixtures/renewal';
  const [ca, ended, mine] = ['ca', 'ended', 'first'].map((name) => `${fixtures}/${name}.pem`);
  const lines: string[] = [];
  await using node = await start([ca!, ended!, ended!], lines);
  assert.match(lines.join('\n'), /certificate expired at .*: new connections fail/);
  const files = ['--tls-ca', ca!, '--tls-cert', mine!, '--tls-key', mine!];
  const { code, stderr } = await runCli(['get', 'k', '--endpoints', node.address, ...files]);
  assert.equal(code, 1);
  assert.match(
    stderr,
    /certificate has expired, or the clock of this machine is wrong: it shows 2/,
  );
  assert.match(stderr, /; renew the certificate, or replace the CA/);
});
