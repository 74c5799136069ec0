/** Reads the records of a machine's timers and dead letters. */
import { byteStringToUtf8, utf8ToByteString } from '../../base/index.ts';
import {
  suffixAfterName,
  datedTimerKey,
  deadLetterKey,
  decodeTimer,
  timerKey,
  type ByteString,
  type KeyRecord,
  type Revision,
} from '../../registry/schema/index.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { RawWork, RawWorkOptions } from '../api/machines.ts';
import { readPage } from '../calls/reads.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { dateOf } from '../time/environment.ts';
import { consistencyOf } from '../values/arguments.ts';

const PAGE_RECORDS = 500;
/**
 * The first character of a listing's cursor, which names the kind of record to continue in. `DATED`
 * records (timers and dead letters) have a header, and are listed first. `PLAIN` records are timers
 * that hold only their command.
 */
const [DATED, PLAIN] = ['d', 'p'];

export async function* readWork(
  calls: RegistryCalls,
  machine: ByteString,
  kind: 'timers' | 'deadLetters',
  { after = '', ...options }: RawWorkOptions,
): AsyncGenerator<RawWork, undefined> {
  const from = after === '' ? '' : `${utf8ToByteString(after.slice(1))}\0`;
  const isInPlain = after.startsWith(PLAIN);
  if (!isInPlain) {
    const prefix = (kind === 'timers' ? datedTimerKey : deadLetterKey)(machine, '');
    for await (const { record } of recordsUnder(calls, prefix, from, options)) {
      const id = idOf(record);
      yield { id, ...decodeTimer(record.value), next: record.expiresAt, cursor: DATED + id };
    }
  }
  if (kind === 'deadLetters') return;
  const records = recordsUnder(calls, timerKey(machine, ''), isInPlain ? from : '', options);
  for await (const { record, time } of records) {
    const [id, next] = [idOf(record), dateOf(calls.environment) + record.expiresAt! - time];
    yield { id, header: {}, body: record.value, next, cursor: PLAIN + id };
  }
}

function idOf({ key }: KeyRecord): string {
  return byteStringToUtf8(suffixAfterName(key));
}

/**
 * Yields the records under a prefix. Each page is read at the latest revision, so that a slow
 * consumer cannot fail with `compacted`.
 */
async function* recordsUnder(
  calls: RegistryCalls,
  prefix: ByteString,
  from: ByteString,
  options: ReadOptions,
): AsyncGenerator<{ readonly record: KeyRecord; readonly time: number }, undefined> {
  const end = `${prefix.slice(0, -1)}\x01`;
  const fixed = { end, limit: PAGE_RECORDS, keysOnly: false, revision: 0 as Revision };
  for (let start = prefix + from, more = true; more;) {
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
