/** Reads the records of a machine's timers and dead letters. */
import { byteStringToUtf8 } from '../../base/index.ts';
import {
  behindName,
  datedTimerKey,
  deadLetterKey,
  decodeTimer,
  timerKey,
  type ByteString,
  type KeyRecord,
  type Revision,
} from '../../registry/language/index.ts';
import { dateNow } from '../../system/index.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { RawWork } from '../api/machines.ts';
import { readPage } from '../calls/reads.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { consistencyOf } from '../values/arguments.ts';

const PAGE_RECORDS = 500;

export async function* readWork(
  calls: RegistryCalls,
  machine: ByteString,
  kind: 'timers' | 'deadLetters',
  options: ReadOptions,
): AsyncGenerator<RawWork, undefined> {
  const keyOf = kind === 'timers' ? datedTimerKey : deadLetterKey;
  for await (const { record } of recordsUnder(calls, keyOf(machine, ''), options)) {
    yield { id: idOf(record), ...decodeTimer(record.value), next: record.expiresAt };
  }
  if (kind === 'deadLetters') return;
  for await (const { record, time } of recordsUnder(calls, timerKey(machine, ''), options)) {
    const next = dateNow() + record.expiresAt! - time;
    yield { id: idOf(record), header: {}, body: record.value, next };
  }
}

function idOf({ key }: KeyRecord): string {
  return byteStringToUtf8(behindName(key));
}

/** Each page is from the latest revision, so the caller may take any time for the records. */
async function* recordsUnder(
  calls: RegistryCalls,
  prefix: ByteString,
  options: ReadOptions,
): AsyncGenerator<{ readonly record: KeyRecord; readonly time: number }, undefined> {
  const end = `${prefix.slice(0, -1)}\x01`;
  const fixed = { end, limit: PAGE_RECORDS, keysOnly: false, revision: 0 as Revision };
  for (let start = prefix, more = true; more;) {
    const page = await readPage({ type: 'range', start, ...fixed }, (query) =>
      calls.query(query, consistencyOf(options), calls.deadline(options, 'read')),
    );
    more = page.more && page.views.length > 0;
    for (const { record } of page.views) {
      if (record === undefined) continue;
      start = `${record.key}\0`;
      yield { record, time: page.time };
    }
  }
}
