import { type ByteReader, type ByteWriter, finish } from '../../base/index.ts';
import { liveWithPrefix } from '../commands/live-keys.ts';
import { type Guest, type GuestReader, Guests } from '../hosted-machines.ts';
import { readInForce } from '../active-machines.ts';
import type { ByteString } from '../schema/basics.ts';
import { DROPPED_PREFIX, MACHINES_KEY } from '../schema/reserved-keys.ts';
import type { RegistryState } from '../state.ts';
import { byteStringOf } from '../store/key-version.ts';

/** The records say which machines there are, and which were dropped. */
export function readMachines({ guests, store }: Pick<RegistryState, 'guests' | 'store'>): void {
  const inForce = store.find(MACHINES_KEY)?.live;
  if (inForce !== undefined) guests.inForce = readInForce(byteStringOf(inForce.stored));
  const dropped = finish(liveWithPrefix(store, DROPPED_PREFIX));
  guests.dropped = new Set(dropped.map(({ key }) => key.slice(DROPPED_PREFIX.length)));
}

/** What a snapshot of level 4 has of machines beside their states and records. */
export interface MachineMarks {
  readonly lastDate: number;
  readonly diverged: ReadonlyMap<ByteString, number>;
}

export function marksOf({ lastDate, digests }: Guests): MachineMarks {
  return { lastDate, diverged: digests.diverged };
}

export function writeMarks(writer: ByteWriter, { lastDate, diverged }: MachineMarks): void {
  writer.varint(lastDate).varint(diverged.size);
  for (const [machine, index] of diverged) writer.byteString(machine).varint(index);
}

export function readMarks(reader: ByteReader, guests: Guests): void {
  guests.lastDate = reader.varint();
  const diverged = new Map<ByteString, number>();
  for (let left = reader.varint(); left > 0; left--) {
    diverged.set(reader.byteString(), reader.varint());
  }
  guests.digests.diverged = diverged;
}

/** Reads the parts of machines in a snapshot. */
export class GuestPartsReader {
  readonly guests: Guests;
  readonly #readers = new Map<ByteString, GuestReader>();
  readonly #carried = new Map<ByteString, Uint8Array[]>();

  /** Parts of machines that `known` lacks are carried as they are. */
  constructor(known: ReadonlyMap<ByteString, Guest>) {
    for (const [name, guest] of known) this.#readers.set(name, guest.reader());
    this.guests = new Guests(known, this.#carried);
  }

  push(name: ByteString, piece: Uint8Array): void {
    const reader = this.#readers.get(name);
    if (reader !== undefined) {
      reader.push(piece);
      return;
    }
    const pieces = this.#carried.get(name);
    const copy = new Uint8Array(piece);
    if (pieces === undefined) this.#carried.set(name, [copy]);
    else pieces.push(copy);
  }

  /**
   * Gives all machines the states that were read. If one of them cannot be read, none gets its.
   * Throws a `WrongProgramError` when this program lacks a machine in force.
   */
  finish(): void {
    this.guests.checkProgram();
    const read = Array.from(this.#readers.values(), (reader) => reader.finish());
    for (const use of read) use();
  }
}
