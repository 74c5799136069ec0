/** Keys, transactions, watches and typed registries. */
import * as hf from 'holdfast';
import {
  is,
  call,
  read,
  json,
  write,
  put,
  get,
  count,
  list,
  watch,
  progress,
  operationPut,
  swap,
  operationList,
} from './options.ts';
import { upper } from './own-classes.ts';

export async function registry(one: hf.Registry): Promise<void> {
  const record: hf.RegistryRecord | undefined = await one.get('a', get);
  if (record === undefined) return;
  is<[string, Uint8Array, Uint8Array, number, number, number, string, number]>([
    record.key,
    record.keyBytes,
    record.value,
    record.createRevision,
    record.modRevision,
    record.version,
    record.node,
    record.clusterTime,
  ]);
  is<[number | undefined, number | undefined, number | undefined, hf.LockRef | undefined]>([
    record.session,
    record.untilClusterTime,
    record.ttlMs,
    record.lock,
  ]);
  is<[string, unknown, string]>([record.text(), record.json(), record.as(upper)]);
  is<hf.RegistryRecord>(await one.put('a', json, put));
  is<hf.RegistryRecord | undefined>(await one.delete('a', write));
  is<hf.RegistryRecord | undefined>(await one.persist('a', write));
  const { records, revision, more }: hf.ListPage = await one.list(list);
  is<[readonly hf.RegistryRecord[], number, boolean]>([records, revision, more]);
  is<AsyncIterable<hf.RegistryRecord>>(one.records({ prefix: 'a', limit: 1 }));
  is<[number, number, number, number]>([
    await one.count(count),
    await one.increment('a', 1, write),
    await one.deletePrefix('a', write),
    await one.revision(read),
  ]);
  const swapped: hf.SwapOutcome = await one.compareAndSwap('a', record, 'b', swap);
  is<[boolean, number, hf.RegistryRecord | undefined]>([
    swapped.swapped,
    swapped.revision,
    swapped.record,
  ]);
  is<hf.SwapOutcome>(await one.putIfAbsent('a', 'b', swap));
  await one.compact(1, call);
}

export async function transactions(one: hf.Registry): Promise<void> {
  const numbers: hf.Comparable<number>[] = [
    hf.compare.version('a'),
    hf.compare.createRevision('a'),
    hf.compare.modRevision('a'),
  ];
  const conditions: hf.Comparison[] = [
    ...numbers.flatMap((by) => [by.equals(1), by.notEquals(1), by.lessThan(1), by.greaterThan(1)]),
    hf.compare.value('a').equals(json),
    hf.compare.session('a').equals(1),
    hf.compare.exists('a'),
    hf.compare.absent('a'),
  ];
  const transaction: hf.Transaction<[], []> = one.txn();
  const inner: hf.Branches<[hf.Operation<number>], []> = hf.branches().then(hf.op.count(count));
  // oxlint-disable-next-line promise/valid-params -- the `then` of a transaction, not of a promise
  const outcome = await transaction
    .if(...conditions)
    .then(
      hf.op.put('a', 'b', operationPut),
      hf.op.increment('a', 1),
      hf.op.delete('a'),
      hf.op.deletePrefix('a'),
      hf.op.deleteRange('a', 'b'),
    )
    .then(hf.op.get('a'), hf.op.list(operationList), hf.op.txn(inner))
    .else(hf.op.get('a'))
    .commit(write);
  is<hf.TransactionOutcome<hf.Operations, hf.Operations>>(outcome);
  if (outcome.succeeded) {
    const [a, b, c, d, e, f, g, h] = outcome.results;
    is<
      [
        hf.RegistryRecord,
        hf.RegistryRecord,
        hf.RegistryRecord | undefined,
        number,
        number,
        hf.RegistryRecord | undefined,
      ]
    >([a, b, c, d, e, f]);
    is<[readonly hf.RegistryRecord[], boolean, hf.BranchOutcome<[hf.Operation<number>], []>]>([
      g.records,
      g.more,
      h,
    ]);
  } else is<hf.ResultsOf<[hf.Operation<hf.RegistryRecord | undefined>]>>(outcome.results);
}

export async function watches(one: hf.Registry): Promise<void> {
  const watching: hf.Watch = one.watch(watch);
  is<[number, number]>([(await watching.started).revision, await watching.progress(read)]);
  for await (const event of watching satisfies AsyncIterable<hf.WatchEvent>)
    is<
      [
        'put' | 'delete',
        number,
        string,
        hf.RegistryRecord,
        hf.RegistryRecord | undefined,
        hf.WatchCause,
        boolean,
      ]
    >([
      event.type,
      event.revision,
      event.key,
      event.record,
      event.previous,
      event.cause,
      event.last,
    ]);
  const marks: hf.Watch<hf.WatchEvent | hf.WatchProgress> = one.watch(progress);
  await marks.close();
}

export async function typedValues(one: hf.Registry): Promise<void> {
  const typed: hf.TypedRegistry<string> = one.as(upper);
  const data: hf.TypedRecord<string> | undefined = await typed.get('a', get);
  is<[string | undefined, string | undefined, number | undefined, hf.RegistryRecord | undefined]>([
    data?.key,
    data?.data,
    data?.modRevision,
    data?.record,
  ]);
  is<hf.TypedRecord<string>>(await typed.put('a', 'b', put));
  is<hf.TypedPage<string>>(
    await typed.list({ prefix: 'a', limit: 1 } satisfies hf.TypedListOptions),
  );
  is<hf.TypedSwapOutcome<string>>(
    await typed.compareAndSwap('a', { value: 'b' } satisfies hf.TypedExpected<string>, 'c', swap),
  );
  for await (const event of typed.watch(watch) satisfies AsyncIterable<hf.TypedWatchEvent<string>>)
    is<[string | undefined, hf.WatchEvent, boolean]>([event.data, event.event, event.last]);
}
