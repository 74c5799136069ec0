/** Ends watches that wait for events of a state machine that was dropped. */
import { byteStringToUtf8 } from '../../base/index.ts';
import {
  eventsEnd,
  machineOfEvents,
  type ByteString,
  type KeyRange,
  type RegistryView,
} from '../../registry/index.ts';

export class DroppedMachines {
  readonly #source: Pick<RegistryView, 'machines'>;
  #seen: ReadonlySet<ByteString>;

  constructor(source: Pick<RegistryView, 'machines'>) {
    this.#source = source;
    this.#seen = source.machines.dropped;
  }

  /** Whether a machine was dropped since the last call. */
  hasNewDrops(): boolean {
    const { dropped } = this.#source.machines;
    const isNew = dropped !== this.#seen;
    this.#seen = dropped;
    return isNew;
  }

  /**
   * If the range holds only events of a dropped machine, returns the reason for ending its watch.
   */
  endOf({ start, end }: KeyRange): string | undefined {
    const { dropped } = this.#source.machines;
    const machine = dropped.size === 0 ? undefined : machineOfEvents(start);
    if (end === undefined || machine === undefined) return undefined;
    if (!dropped.has(machine) || end > eventsEnd(machine)) return undefined;
    return `state machine ${byteStringToUtf8(machine)} was dropped`;
  }
}
