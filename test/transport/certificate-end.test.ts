/** A CA may expire before the certificates that it has signed. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { RenewableTls } from '../../src/transport/index.ts';
import { ExpiryWatch } from '../../src/transport/tcp/expiry-watch.ts';
import { expiryWarning, failureText, firstExpiry } from '../../src/wire/index.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');
const [node, middle, root, renewed] = ['node', 'middle', 'root', 'renewed'].map((name) =>
  pem(`chain/${name}`),
) as [string, string, string, string];
const endOf = (text: string): number => Date.parse(new X509Certificate(text).validTo);
const DAY = 86_400_000;

test('[CONF-18] the end of a certificate is that of the first authority above it', () => {
  const cases: readonly (readonly [cert: string, ca: string | undefined, end: string])[] = [
    [node, root, root],
    [node, renewed, middle],
    // A node that trusts the old and the new authority needs only one of them.
    [node, root + renewed, middle],
    [node, renewed + root, middle],
    // Without an authority of its own, the node knows only what it sends.
    [node, undefined, middle],
    [root, undefined, root],
    // The node's own certificate is from another CA than those of its clients.
    [node, pem('members/ca'), middle],
    [renewed, root, root],
    [pem('members/a'), pem('members/ca'), pem('members/a')],
  ];
  for (const [i, [cert, ca, end]] of cases.entries()) {
    assert.equal(firstExpiry(cert, ca)?.at, endOf(end), `case ${i}`);
  }
  assert.equal(firstExpiry('no certificate', root), undefined);
});

test('[CONF-18] two weeks before, a warning names the authority that ends', () => {
  const end = firstExpiry(node, root);
  const at = endOf(root);
  assert.equal(expiryWarning(end, at - 14 * DAY - 1), undefined);
  const when = new Date(at).toISOString();
  const remedy = 'replace it on all nodes and clients';
  const soon = `authority (CN=root) expires in 1 day, at ${when}: ${remedy} before then`;
  assert.equal(expiryWarning(end, at - 1.5 * DAY), soon);
  assert.match(
    expiryWarning(end, at) ?? '',
    /^authority \(CN=root\) expired at .*new connections fail/,
  );
  assert.equal(new RenewableTls({ key: node, cert: node, ca: root }).expiresAt, at);
});

test('[CONF-18] a renewal is warned of at once if its authority ends soon', () => {
  const said: string[] = [];
  const tls = { cert: renewed, ca: renewed };
  const environment = { setTimer: () => () => undefined };
  const now = (): number => endOf(root) - DAY;
  const watch = new ExpiryWatch({ environment, tls, notice: (line) => said.push(line), now });
  assert.deepEqual(said, []);
  Object.assign(tls, { cert: node, ca: root });
  watch.renewed();
  assert.equal(said.length, 1);
  assert.match(said[0] ?? '', /^this node's authority \(CN=root\) expires in 1 day/);
});

test("[NET-62] a rejection for a certificate's validity period names the clock, too", () => {
  const early = Object.assign(new Error('certificate is not yet valid'), {
    code: 'CERT_NOT_YET_VALID',
  });
  const expected =
    /^certificate is not yet valid, or the clock of this machine is wrong: it shows 2\d{3}-/;
  assert.match(failureText(early), expected);
  assert.match(failureText(new AggregateError([early, new Error('refused')])), /; refused$/);
  assert.equal(failureText(new Error('refused')), 'refused');
});
