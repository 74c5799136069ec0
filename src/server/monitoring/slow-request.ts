/** Describes slow requests for the log. */
import type { CallTiming } from '../../node/index.ts';
import type { Request } from '../../protocol/index.ts';
import type { ByteString, RegistryCommand, RegistryQuery } from '../../registry/index.ts';
import type { OpenCall } from '../requests/open-request.ts';
import { readCommand, readQuery } from '../requests/read-command.ts';
import { shownBytes } from '../requests/log-text.ts';

/**
 * Describes a request, for example `put 'config/rate'`, or `12 commands from put 'config/rate' on`.
 */
export function describeRequest(request: Request): string {
  if (request.type === 'leaderQuery') return 'renewal of sessions';
  if (request.type !== 'propose' && request.type !== 'query') return request.type;
  const asked =
    request.type === 'propose' ? readCommand(request.command)?.command : readQuery(request.query);
  if (asked?.type !== 'joined') return asked ? describe(asked) : `unreadable ${request.type}`;
  const { commands } = asked;
  const first = commands[0] && readCommand(commands[0])?.command;
  return `${commands.length} commands${first ? ` from ${describe(first)} on` : ''}`;
}

function describe(asked: RegistryCommand | RegistryQuery): string {
  if (asked.type === 'owners') return 'names of the users of sessions';
  const subject = subjectOf(asked);
  return subject === undefined ? asked.type : `${asked.type} ${shownBytes(subject)}`;
}

/**
 * The key, lock, table, map or machine that a command or query names, or the first key of its
 * range. A transaction uses its first compare or operation.
 */
function subjectOf(asked: RegistryCommand | RegistryQuery): ByteString | undefined {
  if (asked.type !== 'txn') return namedBy(asked);
  const first = asked.compares[0] ?? asked.success[0] ?? asked.failure[0];
  return first === undefined ? undefined : namedBy(first);
}

function namedBy(asked: object): ByteString | undefined {
  for (const field of ['key', 'name', 'table', 'map', 'machine', 'start']) {
    const value: unknown = (asked as Readonly<Record<string, unknown>>)[field];
    if (typeof value === 'string') return value;
  }
  return undefined;
}

/**
 * Describes where a call spent its time, for example `2304 ms: queued 1, committed after 2300,
 * applied after 2, answered after 1`.
 */
export function describeStages(open: OpenCall, clock: CallTiming): string {
  const { request, begunAt, stages = clock.stages() } = open;
  const { takenAt, decidedAt, doneAt } = stages;
  const ms = (from: number, to: number): number => Math.round(clock.msBetween(from, to));
  const total = `${ms(begunAt, clock.ticks)} ms`;
  if (request.type !== 'propose' && request.type !== 'query') return total;
  if (takenAt === undefined) return `${total}, all of it in the queue of this node`;
  const queued = `${total}: queued ${ms(begunAt, takenAt)}`;
  if (decidedAt === undefined) return `${queued}, with the leader ${ms(takenAt, doneAt)}`;
  const decided = request.type === 'propose' ? 'committed' : 'confirmed';
  return (
    `${queued}, ${decided} after ${ms(takenAt, decidedAt)}, applied after ` +
    `${ms(decidedAt, doneAt)}, answered after ${ms(doneAt, clock.ticks)}`
  );
}
