/** The phrases that the command line parses are those of the released versions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isAboutClosedPeer, memberAt, namesMemberAt, peerAt } from '../../src/base/index.ts';

test('a status names a missing member by its id and its whole address', () => {
  assert.equal(memberAt('b', 'host:7400'), 'b at host:7400');
  const missing = 'b at host:7400 has not answered for 4 s, c at other:1 has not answered for 9 s';
  const addresses = ['host:7400', 'other:1', 'host:740', 'ost:7400'];
  assert.deepEqual(
    addresses.filter((address) => namesMemberAt(missing, address)),
    ['host:7400', 'other:1'],
  );
});

test('a log line about a peer that does not listen differs from other lines', () => {
  const peer = peerAt('n2', 'host:7400');
  assert.equal(peer, "peer 'n2' at host:7400");
  assert.ok(isAboutClosedPeer(`${peer}: connect ECONNREFUSED host:7400`));
  assert.ok(isAboutClosedPeer(`${peer} (bulk data): read ECONNRESET`));
  assert.ok(!isAboutClosedPeer(`${peer}: its certificate is not trusted`));
  assert.ok(!isAboutClosedPeer('client host:1: read ECONNRESET'));
});
