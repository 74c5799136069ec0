/** Describes slow requests for the log. */
import type { CallTiming } from '../../node/index.ts';
import type { Request } from '../../protocol/index.ts';
import type { ByteString, RegistryCommand, RegistryQuery } from '../../registry/index.ts';
import { jobRequestOf, subjectOf } from '../requests/command-subject.ts';
import type { OpenCall } from '../requests/open-request.ts';
import { readCommand, readQuery } from '../requests/read-command.ts';
import { shownBytes } from '../requests/log-text.ts';

/**
 * Describes a request, for example `put 'config/rate'`, or `12 commands from put 'config/rate' on`.
 */
export function describeRequest(request: Request): string {
  if (request.type === 'leaderQuery') return 'renewal of sessions';
  if (request.type !== 'propose' && request.type !== 'query') return request.type;
  if (request.type === 'query') return describeQuery(readQuery(request.query));
  const command = readCommand(request.command)?.command;
  if (command?.type !== 'joined') return command ? describeCommand(command) : 'unreadable propose';
  const { commands } = command;
  const first = commands[0] && readCommand(commands[0])?.command;
  return `${commands.length} commands${first ? ` from ${describeCommand(first)} on` : ''}`;
}

function describeQuery(query: RegistryQuery | undefined): string {
  if (query === undefined) return 'unreadable query';
  return query.type === 'owners' ? 'lookup of session owners' : describe(query.type, query);
}

/** A transaction is described by its first compare or operation. */
function describeCommand(command: RegistryCommand): string {
  const { type } = command;
  if (type !== 'txn') return describe(type, type === 'machine' ? command : subjectOf(command));
  return describe('txn', command.compares[0] ?? command.success[0] ?? command.failure[0] ?? {});
}

function describe(type: string, subject: object): string {
  const job = jobRequestOf(subject);
  const [what, name] = [type === 'machine' ? (job?.type ?? type) : type, namedBy(job ?? subject)];
  return name === undefined ? what : `${what} ${shownBytes(name)}`;
}

/** The key, lock, table, map, machine or queue that an object names, or the start of its range. */
function namedBy(asked: object): ByteString | undefined {
  for (const field of ['key', 'name', 'table', 'map', 'machine', 'queue', 'start']) {
    const value: unknown = (asked as Readonly<Record<string, unknown>>)[field];
    if (typeof value === 'string') return value;
  }
  return undefined;
}

/**
 * Describes where a call spent its time, for example `2304 ms: queued 1 ms, committed in 2300
 * ms, applied in 2 ms, responded in 1 ms`.
 */
export function describeStages(open: OpenCall, clock: CallTiming): string {
  const { request, begunAt, stages = clock.stages() } = open;
  const { takenAt, decidedAt, doneAt } = stages;
  const ms = (from: number, to: number): string => `${Math.round(clock.msBetween(from, to))} ms`;
  const total = ms(begunAt, clock.ticks);
  if (request.type !== 'propose' && request.type !== 'query') return total;
  if (takenAt === undefined)
    return `${total}, all of it queued: this node had no leader or was busy`;
  const queued = `${total}: queued ${ms(begunAt, takenAt)}`;
  if (decidedAt === undefined) return `${queued}, with the leader ${ms(takenAt, doneAt)}`;
  const decided = request.type === 'propose' ? 'committed' : 'confirmed';
  return (
    `${queued}, ${decided} in ${ms(takenAt, decidedAt)}, applied in ` +
    `${ms(decidedAt, doneAt)}, responded in ${ms(doneAt, clock.ticks)}`
  );
}
