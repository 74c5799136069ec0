/** A watch from a revision that is yet to come, as after a cluster was restored from a backup. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec, protobufFormat, type Draft } from '../../src/gateways/etcd/api/index.ts';
import type { Client, WatchReceiver } from '../../src/gateways/etcd/node/index.ts';
import { KeyWatch } from '../../src/gateways/etcd/watches/key-watch.ts';
import { encodeEvents, type Revision } from '../../src/registry/schema/index.ts';
import { bytes } from './support/node.ts';

const LATEST = 7;
const START = 1000;
const nothing = (): void => undefined;

test('[ETCD-6] a watch from the future gets no progress notice', () => {
  let node: WatchReceiver | undefined;
  const watch = (_: unknown, receiver: WatchReceiver): object => {
    node = receiver;
    return { credit: nothing, markAt: nothing, cancel: nothing };
  };
  const client = {
    calls: { watch },
    node: { revision: () => LATEST, takeoverRevision: () => 0 },
    headers: { at: (revision: number) => ({ revision }) },
  } as unknown as Client;
  const create = { key: bytes('k'), start_revision: START, progress_notify: true };
  const request = codec.decode('WatchCreateRequest', codec.encode('WatchCreateRequest', create));
  const received: Draft<'WatchResponse'>[] = [];
  const send = (message: Draft<'WatchResponse'>): void => void received.push(message);
  const sink = {
    format: protobufFormat,
    send,
    part: () => bytes(''),
    share: nothing,
    end: nothing,
  };
  const one = KeyWatch.of({ client, sink, advanced: nothing, ended: nothing }, 0n, request)!;
  void one.begin();
  node!.onUpdate({ type: 'watchStarted', id: 1, revision: START - 1 });
  const payload = encodeEvents([{ revision: (START - 1) as Revision, events: [] }]);
  node!.onUpdate({ type: 'watchEvents', id: 1, payload });
  assert.deepEqual(
    received.map(({ header }) => header?.revision),
    [LATEST],
  );
  assert.equal(one.reportedUpTo, START - 1);
});
