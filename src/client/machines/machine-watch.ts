import {
  byteStringToUtf8,
  HoldfastError,
  MalformedBytesError,
  utf8ToByteString,
} from '../../base/index.ts';
import { UNFILTERED } from '../../protocol/index.ts';
import {
  suffixAfterName,
  eventOrderKey,
  eventsEnd,
  eventsKey,
  reservedKind,
  type ByteString,
  type KeyRange,
  type KeyRecord,
  type RevisionEvents,
} from '../../registry/schema/index.ts';
import type { MachineEvent, MachineWatch, MachineWatchOptions } from '../api/machine-events.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { wholeNumber } from '../values/arguments.ts';
import { knownOptions } from '../values/option-names.ts';
import { openWatch } from '../watches/open-watch.ts';

const ONLY_PUTS = { ...UNFILTERED, types: 'put', previous: false } as const;

/** Watches the reserved keys that hold the machine's events. */
export function watchMachine(
  calls: RegistryCalls,
  machine: ByteString,
  options: MachineWatchOptions,
): MachineWatch {
  knownOptions('machineWatch', options);
  const { topic, signal } = options;
  if (topic !== undefined && typeof topic !== 'string') {
    throw new HoldfastError('invalid-argument', `topic is ${String(topic)}: it must be text`);
  }
  const from = wholeNumber(options.from ?? 0, 'from');
  const subject = { ...rangeOf(machine, topic), filter: ONLY_PUTS };
  // The records hold only the last events of each topic, so a recovery replays none.
  return openWatch(calls, subject, from, signal, appendMachineEvents, () => []);
}

function rangeOf(machine: ByteString, topic: string | undefined): KeyRange {
  if (topic === undefined) return { start: eventOrderKey(machine), end: eventsEnd(machine) };
  const key = eventsKey(machine, utf8ToByteString(topic));
  return { start: key, end: `${key}\0` };
}

/**
 * Appends a machine's events of one revision in the order in which they were emitted. Each record
 * holds the events of one topic. If topics were interleaved, an extra record lists the topic index
 * of each event.
 */
function appendMachineEvents(items: MachineEvent[], { revision, events }: RevisionEvents): void {
  const records = events.map(({ record }) => record);
  const orderRecord = records.find(({ key }) => reservedKind(key) === 'eventOrder');
  const lists = records
    .filter((record) => record !== orderRecord)
    .map((record) => ({ topic: topicOf(record), made: eventsIn(record), taken: 0 }));
  const order =
    orderRecord === undefined
      ? lists.flatMap(({ made }, number) => made.map(() => number))
      : (eventsIn(orderRecord) as readonly number[]);
  for (const [i, number] of order.entries()) {
    const list = lists[number]!;
    const event = list.made[list.taken++];
    items.push({ event, topic: list.topic, revision, last: i === order.length - 1 });
  }
}

function topicOf({ key }: KeyRecord): string {
  return byteStringToUtf8(suffixAfterName(key));
}

function eventsIn({ value }: KeyRecord): readonly unknown[] {
  try {
    const made: unknown = JSON.parse(Buffer.from(value).toString());
    if (Array.isArray(made)) return made;
  } catch {
    // Invalid JSON is reported by the throw below.
  }
  throw new MalformedBytesError(
    'malformed response: the events of a state machine are not a list' +
      '; check that client and node run compatible releases',
  );
}
