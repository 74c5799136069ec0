import { type ByteReader, type ByteWriter, finish, supports } from '../../base/index.ts';
import { liveWithPrefix } from '../commands/live-keys.ts';
import { HostedMachines } from '../hosted-machines.ts';
import type { MachineReader } from '../hosted-state.ts';
import { readActive } from '../active-machines.ts';
import type { ByteString } from '../schema/basics.ts';
import { readDigests, writeDigests } from '../schema/codec/machine-maintenance.ts';
import { JOBS } from '../schema/job-types.ts';
import type { EntryDigests } from '../schema/machine-types.ts';
import { DROPPED_PREFIX, MACHINES_KEY } from '../schema/reserved-keys.ts';
import type { RegistryState } from '../state.ts';
import { byteStringOf } from '../store/key-version.ts';

/** Loads the active and the dropped machines from their records. */
export function readMachines({ machines, store }: Pick<RegistryState, 'machines' | 'store'>): void {
  const active = store.find(MACHINES_KEY)?.live;
  if (active !== undefined) machines.inForce = readActive(byteStringOf(active.stored));
  const dropped = finish(liveWithPrefix(store, DROPPED_PREFIX));
  machines.dropped = new Set(dropped.map(({ key }) => key.slice(DROPPED_PREFIX.length)));
}

/** What a level 4 snapshot stores about machines in addition to their states and records. */
export interface MachineMarks {
  readonly lastDate: number;
  readonly diverged: ReadonlyMap<ByteString, number>;
  /** From level 5 on: the digests that are still to be compared with the leader's. */
  readonly unchecked: readonly EntryDigests[] | undefined;
}

export function marksOf({ machines: { lastDate, digests }, level }: RegistryState): MachineMarks {
  const unchecked = supports(level, 'freshSnapshots') ? digests.unchecked(Infinity) : undefined;
  return { lastDate, diverged: digests.diverged, unchecked };
}

export function writeMarks(writer: ByteWriter, marks: MachineMarks): void {
  const { lastDate, diverged, unchecked } = marks;
  writer.varint(lastDate).varint(diverged.size);
  for (const [machine, index] of diverged) writer.byteString(machine).varint(index);
  if (unchecked !== undefined) writeDigests(writer, unchecked);
}

export function readMarks(reader: ByteReader, { machines, level }: RegistryState): void {
  machines.lastDate = reader.varint();
  const diverged = new Map<ByteString, number>();
  for (let left = reader.varint(); left > 0; left--) {
    diverged.set(reader.byteString(), reader.varint());
  }
  machines.digests.diverged = diverged;
  if (supports(level, 'freshSnapshots')) machines.digests.replaceUnchecked(readDigests(reader));
}

export type MachineCode = Pick<HostedMachines, 'known' | 'jobs'>;

/** Reads the states of machines from a snapshot. */
export class MachinePartsReader {
  readonly machines: HostedMachines;
  readonly #readers = new Map<ByteString, MachineReader>();
  readonly #carried = new Map<ByteString, Uint8Array[]>();

  /** Takes this program's machines. Other machines' parts are preserved as opaque bytes. */
  constructor({ known, jobs }: MachineCode) {
    for (const [name, hosted] of known) this.#readers.set(name, hosted.reader());
    if (jobs !== undefined) this.#readers.set(JOBS, jobs.reader());
    this.machines = new HostedMachines(known, jobs, this.#carried);
  }

  push(name: ByteString, chunk: Uint8Array): void {
    const reader = this.#readers.get(name);
    if (reader !== undefined) {
      reader.push(chunk);
      return;
    }
    const chunks = this.#carried.get(name);
    const copy = new Uint8Array(chunk);
    if (chunks === undefined) this.#carried.set(name, [copy]);
    else chunks.push(copy);
  }

  /**
   * Installs the states that were read in all machines, or in none if one state is unreadable.
   * Throws a `WrongProgramError` if this program lacks an active machine.
   */
  finish(): void {
    this.machines.checkProgram();
    const read = Array.from(this.#readers.values(), (reader) => reader.finish());
    for (const use of read) use();
  }
}
