/** The events that machines emit in one command. */
import { byteStringToBytes, limitFields, supports } from '../../base/index.ts';
import type { ExecutionContext } from '../execution-context.ts';
import { RejectedCall } from '../machine-caller.ts';
import { checkEntryKey, registryError } from '../limit-checks.ts';
import { bytesOfRecord, mayGrow, growthError } from './machine-growth.ts';
import { eventOrderKey, eventsKey } from '../schema/reserved-keys.ts';
import { NO_SESSION, type ByteString } from '../schema/basics.ts';
import type { RegistryError } from '../schema/types.ts';

/**
 * What each topic of a command counts against `maxValueBytes`, besides its record's key and its
 * events. Changing it needs a new level.
 */
const TOPIC_BYTES = 24;

/**
 * Buffers events until the command commits. The events of one machine and topic become one record,
 * which replaces the record of an earlier command. Watches then deliver them like key changes.
 */
export class MachineEventBuffer {
  readonly #context: ExecutionContext;
  /** Comma-separated JSON events, by record key. */
  readonly #lists = new Map<ByteString, ByteString>();
  /** For each machine, the record key of every event, in the order of emission. */
  readonly #orders = new Map<ByteString, ByteString[]>();
  /** The total size of the buffered records, in bytes. */
  #bytes = 0;

  constructor(context: ExecutionContext) {
    this.#context = context;
  }

  /** Buffers an event. Throws `RejectedCall` if the topic or the buffered events are too long. */
  emit(machine: ByteString, topic: ByteString, event: ByteString): void {
    const { limits } = this.#context.state;
    const key = eventsKey(machine, topic);
    const before = this.#lists.get(key);
    const rejection =
      (topic === '' ? undefined : checkEntryKey(topic, limits)) ?? this.#checkNewTopic(key);
    if (rejection !== undefined) throw new RejectedCall(rejection);
    const ofRecord = before === undefined ? TOPIC_BYTES + key.length : 0;
    const bytes = this.#bytes + ofRecord + event.length + 1;
    if (bytes > limits.maxValueBytes) {
      const limit = `the limit is ${limits.maxValueBytes} (maxValueBytes)`;
      throw new RejectedCall(
        registryError(
          'too-large',
          `events of ${bytes} bytes: ${limit}`,
          limitFields('maxValueBytes', limits.maxValueBytes),
        ),
      );
    }
    this.#bytes = bytes;
    this.#lists.set(key, before === undefined ? event : `${before},${event}`);
    const order = this.#orders.get(machine);
    if (order === undefined) this.#orders.set(machine, [key]);
    else order.push(key);
  }

  /** Buffers a short event without a topic, in place of an earlier one. No limit applies. */
  replace(machine: ByteString, event: ByteString): void {
    this.#lists.set(eventsKey(machine, ''), event);
  }

  /** The bytes of memory that writing the buffered records would add. */
  get addedBytes(): number {
    let bytes = 0;
    for (const [key, list] of this.#records()) {
      const before = this.#context.state.store.find(key)?.live?.valueLength;
      bytes += bytesOfRecord(key, list.length + 2) - bytesOfRecord(key, before);
    }
    return bytes;
  }

  /**
   * Returns the records to write: one event list per topic, ordered by first event. If a machine
   * interleaved topics, an extra record lists the topic number of each event, to preserve the
   * order.
   */
  #records(): Iterable<readonly [key: ByteString, list: ByteString]> {
    if (this.#lists.size < 2 || !supports(this.#context.state.level, 'eventOrder'))
      return this.#lists;
    const records = [...this.#lists];
    for (const [machine, keys] of this.#orders) {
      const numbers = new Map(Array.from(new Set(keys), (key, number) => [key, number]));
      const order = keys.map((key) => numbers.get(key)!);
      if (order.some((number, i) => i > 0 && number < order[i - 1]!)) {
        records.push([eventOrderKey(machine), order.join()]);
      }
    }
    return records;
  }

  /**
   * Rejects a new topic while the state may not grow. An existing topic is always allowed: its
   * record is replaced, and compaction frees the old versions.
   */
  #checkNewTopic(key: ByteString): RegistryError | undefined {
    const isKnown = this.#context.state.store.find(key)?.live !== undefined;
    return isKnown || mayGrow(this.#context) ? undefined : growthError('the number of its topics');
  }

  /** Writes the records as part of the pending revision. */
  keep(): void {
    const { state, node } = this.#context;
    const { store } = state;
    for (const [key, list] of this.#records()) {
      const stored = store.values.store(byteStringToBytes(`[${list}]`));
      store.put({ key, stored, session: NO_SESSION, expiresAt: undefined, node });
    }
  }
}
