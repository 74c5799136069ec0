/** A replica with the scripted machines, whose leader has a clock and runs due tasks. */
import assert from 'node:assert/strict';
import { decodeApplied, encodeMessage } from '../../../src/machine/messages.ts';
import { decodeCommand, decodeTimer, type TimerHeader } from '../../../src/registry/index.ts';
import { responseOf, resultOf, type Rig } from '../../registry/rig.ts';
import { notesOf, scriptedRig } from './scripted.ts';

export function calendarRig(date: string, level?: number): Rig {
  const rig = scriptedRig(level);
  setClock(rig, date);
  rig.machine.leaderSide.elected(rig.time);
  return rig;
}

/** The leader's clock shows this date, without any cluster time having passed. */
export function setClock(rig: Rig, date: string): void {
  rig.machine.dates.note({ from: rig.time, origin: Date.parse(date) - rig.time });
}

/** Applies what the leader proposes, until nothing is due, and checks the new revisions. */
export function settle(rig: Rig): void {
  for (let left = 10_000; left > 0; left--) {
    const command = rig.machine.leaderSide.due(rig.time);
    if (command === undefined) return;
    const from = rig.machine.view.revision + 1;
    rig.applyBytes(command);
    for (const { revision, events } of rig.events(from)) {
      const keys = new Set(events.map(({ record }) => record.key));
      assert.equal(keys.size, events.length, `revision ${revision} changes a key twice`);
    }
  }
  throw new Error('the leader proposes without end');
}

/** Elects this replica, and returns the digests that it appends to the log. */
export function digestsOf(rig: Rig): readonly number[] {
  const { leaderSide } = rig.machine;
  const digests: number[] = [];
  leaderSide.elected(rig.time);
  for (let due = leaderSide.due(rig.time); due !== undefined; due = leaderSide.due(rig.time)) {
    const { command } = decodeCommand(due);
    if (command.type === 'checkMachines') digests.push(...command.machines[0]!.digests);
    rig.applyBytes(due);
  }
  return digests;
}

/** Lets cluster time pass up to a date, stopping wherever the leader has something to do. */
export function runUntil(rig: Rig, date: string): void {
  const end = Date.parse(date) - rig.machine.dates.origin;
  for (settle(rig); rig.time < end; settle(rig)) {
    rig.time = Math.min(end, Math.max(rig.time + 1, rig.machine.leaderSide.nextDueAt));
  }
}

const text = (name: string, value: unknown): unknown =>
  name === 'date' || name === 'due' ? new Date(value as number).toISOString() : value;

/** What scripts with `notesCall` have recorded, with dates as text. */
export function callsOf(rig: Rig): readonly Record<string, string>[] {
  return notesOf(rig).map((note) => JSON.parse(note, text));
}

export function deadLettersOf(rig: Rig): readonly (TimerHeader & { readonly id: string })[] {
  const query = { start: '\0dm\0', end: '\0dm\x01', limit: 0, keysOnly: false, revision: 0 };
  const { views } = responseOf(rig.ask({ type: 'range', ...query } as never), 'range');
  return views.map(({ record }) => {
    return { id: record!.key.slice(4), ...decodeTimer(record!.value).header };
  });
}

/** Sends one of the commands of `CommandKind` that are not the user's. */
export function send(rig: Rig, kind: number, value: unknown): unknown {
  const result = rig.do({
    type: 'machine',
    machine: 'm',
    needs: 1,
    body: encodeMessage(kind, value),
  });
  return decodeApplied(resultOf(result, 'machine').payload).result;
}
