/** What clients of etcd see when their node stops. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { SETTINGS } from '../embed/support/cluster.ts';
import { RawClient, Type } from '../http2/support/raw-client.ts';
import { EtcdClient } from './support/client.ts';
import { bytes } from './support/node.ts';

test('[HTTP2-7] a stopping node completes the calls under way, and sends GOAWAY', async () => {
  const store = new MemoryLogStore();
  const common = { id: 'a', listen: '127.0.0.1:0', store, settings: SETTINGS, etcd: true };
  const node = await Holdfast.start(common);
  await node.registry.put('began', '');
  const idle = new RawClient(Number(node.address.split(':')[1]));
  await idle.synchronize();
  const etcd = new EtcdClient(node.address);
  const watch = etcd.open('Watch');
  watch.send({ create_request: { key: bytes('k') } });
  await watch.next();
  const lease = etcd.open('LeaseKeepAlive');
  const puts = Array.from({ length: 50 }, (_, i) => etcd.call('Put', { key: bytes(`k${i}`) }));
  await etcd.call('Status', {});
  // This client never acknowledges the last ping.
  const stopped = node.stop();
  await Promise.all(puts);
  // The GOAWAY frame carries no error.
  assert.equal((await idle.next(Type.goAway)).payload.readUInt32BE(4), 0);
  await assert.rejects(watch.ended, { code: 14 });
  await assert.rejects(lease.ended, { code: 14 });
  idle.close();
  await stopped;
  etcd.close();
});
