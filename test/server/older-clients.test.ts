/** Clients before release 0.4.0 reject a result that has bytes behind its message. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { encodeQuery, type Request } from '../../src/protocol/index.ts';
import { decodeResult } from '../../src/registry/index.ts';
import { resultOf } from '../registry/rig.ts';
import { until } from '../support/until.ts';
import { NetworkClient, NetworkService } from './support/network.ts';
import { put } from './support/registry.ts';

const LONG_KEY = 'k'.repeat(100_000);
const query = encodeQuery({ type: 'get', key: LONG_KEY.slice(0, 20_000) });
const REQUESTS: readonly Request[] = [
  { type: 'propose', id: 1, timeoutMs: 0, command: put(LONG_KEY, '') },
  { type: 'query', id: 2, timeoutMs: 0, consistency: 'local', query },
];

for (const readsErrorFields of [false, true]) {
  test(`[API-902] a client gets fields only if it asks for them: ${readsErrorFields}`, async () => {
    await using service = await NetworkService.start();
    service.node.registry.levelRaised(NEWEST_LEVEL, { index: 0, term: 1, time: 0 });
    using client = await NetworkClient.connect(service, { readsErrorFields });
    client.send(...REQUESTS);
    await until('the responses come', () => {
      service.node.turn();
      return REQUESTS.every(({ id }) => client.of(id).length > 0);
    });
    for (const response of REQUESTS.flatMap(({ id }) => client.of(id))) {
      assert.ok(response.type === 'ok', JSON.stringify(response));
      const { code, fields } = resultOf(decodeResult(response.payload), 'error');
      assert.equal(code, 'too-large');
      assert.equal(fields?.limit, readsErrorFields ? 'maxKeyBytes' : undefined);
    }
  });
}
