/** A replica before 0.8.0 is rejected in the response to its offer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { NodeLogger, systemEnvironment } from '../../src/node/index.ts';
import { OfferClient, type OfferResult } from '../../src/transport/index.ts';
import { until } from '../support/until.ts';
import { Service } from './support/replicas.ts';

const clusterName = 'shop';
const OFFER = {
  address: '127.0.0.1:1',
  clusterId: '',
  zone: '',
  uptimeMs: 0,
  state: 'up',
  isFilled: false,
  newestLevel: NEWEST_LEVEL,
  holdsLevel: false,
  machines: [],
} as const;

test('[LEVEL-3] a replica of 0.7.0 gets no role, but the step to take', async (t) => {
  await using service = new Service({ clusterName });
  const leader = await service.start();
  const environment = systemEnvironment(new NodeLogger({ logLevel: 'error' }));
  const offers = new OfferClient({ clusterName, tls: undefined, environment });
  t.after(() => offers.close());
  const placementOf = async (id: string, release: string) => {
    const result = await new Promise<OfferResult>((resolve) => {
      offers.send(leader.address, { ...OFFER, id, release }, resolve);
    });
    assert.ok('id' in result && result.hasCluster && result.placement !== undefined);
    return result.placement;
  };
  const { lacks, lacksMemory } = await placementOf('old', '0.7.0');
  assert.match(lacks, /^it runs Holdfast 0\.7\.0, .*to 0\.8\.0 first, or stop all nodes/);
  assert.equal(lacksMemory, false);
  let members: string[] = [];
  await until('a replica of 0.8.0 that offers later is a member', async () => {
    await placementOf('old', '0.7.0');
    members = (await placementOf('other', '0.8.0')).members.map(({ id }) => id);
    return members.includes('other');
  });
  assert.ok(!members.includes('old'));
});
