/** A revision with very many changes, as a watch that catches up reads it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNFILTERED } from '../../src/protocol/index.ts';
import { RegistryStateMachine, type Revision } from '../../src/registry/index.ts';
import { History } from '../../src/registry/store/history.ts';
import { KeyVersion } from '../../src/registry/store/key-version.ts';
import { eventFilter } from '../../src/server/watches/event-filter.ts';
import { HistoryReader } from '../../src/server/watches/history-reader.ts';

const CHANGES = 20_000;

function change(key: string, modRevision: number): KeyVersion {
  return Object.assign(new KeyVersion(), { key, modRevision });
}

test('[ETCD-91] a large revision is read from history in parts, and sent as one', () => {
  const history = new History(0 as Revision);
  history.append(change('k', 1));
  const keys = Array.from({ length: CHANGES }, (_, i) => `${i % 2 === 0 ? 'k' : 'other'}${i}`);
  history.append(keys.map((key) => change(key, 2)));
  const source = new RegistryStateMachine();
  source.feed.eventsSince = (from, ...rest) => history.since(from, history.last, ...rest);
  const reader = new HistoryReader(source.feed, 1024, 1024);
  const selection = { start: 'k', end: 'l', filter: eventFilter(UNFILTERED) };
  const sent: string[][] = [];
  const scanned: number[] = [];
  for (let from = 1; from <= history.last;) {
    const slice = reader.read(selection, from);
    scanned.push(reader.takeScanned());
    if (slice.type !== 'events') continue;
    sent.push(
      ...slice.chunk!.revisions.map(({ events }) => events.map(({ record }) => record.key)),
    );
    from = slice.next;
  }
  assert.deepEqual(scanned, [1, 4096, 4096, 4096, 4096, CHANGES - 4 * 4096]);
  assert.deepEqual(sent, [['k'], keys.filter((key) => key.startsWith('k'))]);
});
