/** Which clusters a client accepts after restores, and when it moves to one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ancestorsOfRestored, formatLineage } from '../../src/base/index.ts';
import { ClusterPin } from '../../src/client/link/cluster-pin.ts';
import { Endpoints } from '../../src/client/link/endpoints.ts';
import { Connector } from '../../src/client/link/connector.ts';
import type { OpenEndpoint } from '../../src/client/link/link.ts';
import type { ClientWelcome } from '../../src/wire/index.ts';
import { VirtualTime } from './support/virtual-time.ts';

const ORIGINAL = `${'a'.repeat(32)}-01234567`;

function restoredFrom(parent: string, bootstrappedAt: number): string {
  const lineage = formatLineage({ bootstrappedAt, ancestors: ancestorsOfRestored(parent) });
  return `${String(bootstrappedAt).padEnd(32, 'f')}-${'d'.repeat(16)}-${lineage}-01234567`;
}

function welcome(clusterId: string, clusterName = 'orders'): ClientWelcome {
  return { nodeId: 'a', clusterName, clusterId, leaderAddress: 'a:1' };
}

/** Whether a client that has used these clusters, and lost the last, accepts this one. */
function accepts([first = '', ...later]: readonly string[], next: ClientWelcome): boolean {
  const pin = new ClusterPin('');
  pin.check(welcome(first));
  for (const id of later) assert.ok(pin.follow(id));
  pin.isClusterLost = true;
  return pin.check(next) === undefined;
}

test('[API-940] a successor has the same name, descends from a used cluster, and is newer', () => {
  const [older, child, newer] = [1, 2, 3].map((at) => restoredFrom(ORIGINAL, at));
  assert.ok(accepts([ORIGINAL], welcome(child!)));
  assert.ok(accepts([ORIGINAL, child!], welcome(newer!)));
  assert.ok(!accepts([ORIGINAL, child!], welcome(older!)));
  assert.ok(!accepts([ORIGINAL, child!], welcome(ORIGINAL)));
  assert.ok(!accepts([child!], welcome(ORIGINAL)));
  assert.ok(!accepts([child!], welcome(newer!)), 'restored from a cluster that it never used');
  assert.ok(!accepts([ORIGINAL], welcome(child!, 'staging')));
  assert.ok(!accepts([ORIGINAL], welcome(restoredFrom(`${'b'.repeat(32)}-01234567`, 4))));
  assert.ok(!accepts([ORIGINAL], welcome(`${'c'.repeat(32)}-${'d'.repeat(16)}-01234567`)));
});

test('[API-940] the id of a cluster names its last eight ancestors', () => {
  const ids = [ORIGINAL];
  for (let at = 1; at <= 9; at++) ids.push(restoredFrom(ids.at(-1)!, at));
  assert.ok(accepts([ORIGINAL], welcome(ids[8]!)));
  assert.ok(!accepts([ORIGINAL], welcome(ids[9]!)));
  assert.equal(ids[9]!.length, ids[8]!.length);
});

/** A connector between a node of the original cluster, and one of a cluster restored from it. */
function connectorBetween(leaderOfOld: () => string) {
  const environment = new VirtualTime();
  const pin = new ClusterPin('');
  pin.check(welcome(ORIGINAL));
  const closed: string[] = [];
  const open: OpenEndpoint = (address, events) => {
    const clusterId = address === 'old' ? ORIGINAL : restoredFrom(ORIGINAL, 1);
    environment.setTimer(1, () => {
      const rejection = pin.check(welcome(clusterId));
      if (rejection !== undefined) return events.closed(rejection.reason, rejection.code);
      events.opened('a', undefined, clusterId);
      events.response({
        type: 'leader',
        id: 0,
        address: address === 'old' ? leaderOfOld() : address,
      });
    });
    return { send: ignore, close: () => void closed.push(address) };
  };
  const events = {
    ready: ignore,
    unreachable: ignore,
    arrival: ignore,
    slow: ignore,
    superseded: ignore,
    restored: ignore,
  };
  const options = { open, pin, environment, events, connectTimeoutMs: 100, silenceMs: 0 };
  const connector = new Connector({
    ...options,
    endpoints: new Endpoints(['new', 'old'], options.environment),
    followLeader: true,
  });
  connector.main();
  return { connector, environment, closed };
}

function ignore(): void {}

test('[API-942] a client stays with a cluster that has a leader', async () => {
  const { connector, environment } = connectorBetween(() => 'old');
  for (let round = 0; round < 10; round++) {
    await environment.advance(5_000);
    assert.equal(connector.current?.address, 'old');
    if (round % 2 === 0) connector.failOver(connector.current);
    else connector.current.close('the network failed');
  }
  connector.close();
});

test('[API-942] a client leaves an old node without a leader after 3 s', async () => {
  const { connector, environment, closed } = connectorBetween(() => '');
  await environment.advance(2_000);
  connector.failOver(connector.current!);
  await environment.advance(500);
  assert.equal(connector.current?.address, 'old');
  await environment.advance(1_000);
  assert.equal(connector.current?.address, 'new');
  assert.ok(closed.includes('old'));
  connector.close();
});
