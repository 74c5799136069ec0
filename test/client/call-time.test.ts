/** When a call ends: each wait against each limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CallOptions } from '../../src/client/index.ts';
import { DeferredLink } from '../../src/client/link/deferred-link.ts';
import { deadlineIn } from '../../src/client/time/call-deadline.ts';
import { registrySettings } from '../../src/client/values/settings.ts';
import { raisedHarness } from './support/harness.ts';

type Harness = ReturnType<typeof raisedHarness>;
type Call = (options: CallOptions & { readonly timeout?: number }) => Promise<unknown>;

const LONG = { timeout: '10m' } as const;
const ignore = () => undefined;
const start = (count: number, call: (at: number) => Promise<unknown>) => {
  for (let at = 0; at < count; at++) call(at).catch(ignore);
};
const silence = ({ cluster }: Harness) => void (cluster.fateOf = () => ({ type: 'lost' }));

interface Wait {
  readonly prepare: (harness: Harness) => Call | Promise<Call>;
  /** When a call without `timeout` ends, in an idle and in a busy process. */
  readonly defaultMs: readonly [number, number];
  /** Whether such a call succeeds then. */
  readonly isServed?: boolean;
}

const WAITS: Record<string, Wait> = {
  'the response to a read': {
    defaultMs: [5_000, 12_000],
    prepare: (one) => (silence(one), (options) => one.registry.get('key', options)),
  },
  'the response to a batch': {
    defaultMs: [5_000, 12_000],
    prepare: (one) => (options) => {
      silence(one);
      start(1, () => one.registry.put('other', '', options));
      return one.registry.put('key', '', options);
    },
  },
  'the start of its service': {
    defaultMs: [5_000, 12_000],
    prepare:
      ({ time }) =>
      ({ timeout, signal }) => {
        const client = { environment: time, settings: registrySettings({}) };
        const deadline = deadlineIn(client, timeout, signal);
        const request = { type: 'status' } as const;
        return new DeferredLink(ignore).call({ request, repeatable: true, deadline });
      },
  },
  "its client's session": {
    defaultMs: [5_000, 12_000],
    prepare(one) {
      const registry = one.another();
      silence(one);
      return (options) => registry.put('key', '', { ...options, ephemeral: true });
    },
  },
  'the window of reads': {
    defaultMs: [5_000, 5_000],
    prepare(one) {
      silence(one);
      start(4_096, () => one.registry.get('key', LONG));
      return (options) => one.registry.get('key', options);
    },
  },
  'the window of writes': {
    defaultMs: [5_000, 5_000],
    prepare(one) {
      silence(one);
      start(4_096, () => one.registry.put('key', '', LONG));
      return (options) => one.registry.put('key', '', options);
    },
  },
  'an earlier update': {
    defaultMs: [20_000, 20_000],
    prepare({ registry }) {
      start(1, () => registry.update('key', () => new Promise<string>(ignore), LONG));
      return (options) => registry.update('key', () => '', options);
    },
  },
  'an earlier update of 1 s, and then its own function': {
    defaultMs: [6_000, 13_000],
    prepare({ registry, time }) {
      const slow = () =>
        new Promise<undefined>((end) => time.setTimer(1_000, () => end(undefined)));
      start(1, () => registry.update('key', slow, LONG));
      return (options) => registry.update('key', () => new Promise<string>(ignore), options);
    },
  },
  'the window of sessions for 1 s, and then a lock that is held for 15 s': {
    defaultMs: [15_000, 15_000],
    isServed: true,
    async prepare({ registry, another, cluster, time, run }) {
      const held = await run(another().acquire('taken'));
      time.setTimer(15_000, () => void held.unlock());
      cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'held' : 'served' });
      time.setTimer(1_000, () => {
        cluster.fateOf = () => ({ type: 'served' });
        for (const respond of cluster.held.splice(0)) respond();
      });
      start(512, (at) => registry.acquire(`free/${at}`, { ttl: '10m' }));
      return (options) => registry.acquire('taken', options);
    },
  },
  'a backlog of 15 s, as a release': {
    defaultMs: [15_000, 15_000],
    isServed: true,
    async prepare({ registry, cluster, time, run }) {
      const { id } = await run(registry.openSession({ ttl: '10m' }));
      const value = new Uint8Array(64 * 1024);
      cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'held' : 'served' });
      const respond = () => (cluster.held.shift()?.(), time.setTimer(30, respond));
      respond();
      start(500, () => registry.put('key', value, LONG));
      return (options) => registry.closeSession(id, options);
    },
  },
};

/** A `timeout` of 5 s equals the default, and must not move like it. */
const LIMITS = [
  { name: 'the default' },
  { name: 'the default of a busy process', isBusy: true },
  { name: 'a timeout', timeout: 2_000 },
  { name: 'a timeout of 5 s in a busy process', timeout: 5_000, isBusy: true },
  { name: 'a signal', abortsAtMs: 1_500 },
];

for (const [waitsFor, { prepare, defaultMs, isServed = false }] of Object.entries(WAITS)) {
  for (const { name, timeout, isBusy = false, abortsAtMs } of LIMITS) {
    test(`[LOAD-8] [BUSY-13] a call that waits for ${waitsFor}, with ${name}`, async () => {
      const harness = raisedHarness({ silenceMs: 0 });
      const { registry, time, run } = harness;
      await run(registry.put('key', ''));
      const call = await prepare(harness);
      const caller = new AbortController();
      if (abortsAtMs !== undefined) time.setTimer(abortsAtMs, () => caller.abort());
      if (isBusy) time.setTimer(100, () => Object.assign(time, { iterationMs: () => 250 }));
      const sinceMs = time.now();
      const called = call({ signal: caller.signal, ...(timeout !== undefined && { timeout }) });
      const hasSucceeded = await run(called.then(() => true).catch(() => false));
      const limitMs = timeout ?? abortsAtMs;
      const [tookMs, expectedMs] = [time.now() - sinceMs, limitMs ?? defaultMs[isBusy ? 1 : 0]];
      assert.equal(hasSucceeded, isServed && limitMs === undefined);
      assert.ok(Math.abs(tookMs - expectedMs) <= 50, `${tookMs} ms instead of ${expectedMs}`);
    });
  }
}
