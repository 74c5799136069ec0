/** Adds a job, beside or in place of those with its key. */
import { JOB_LIMITS, LAST_DATE } from '../registry/index.ts';
import { fields, optionalText, queueName, repeatRuleOf, text, whole } from './input.ts';
import type { Fields } from './input.ts';
import { Queues } from './queues.ts';
import { queueFull, makeRoom } from './retention.ts';
import { idOf, Lane, withKey, type Job } from './state.ts';

export function add(queues: Queues, command: Fields): { id: string; added: boolean } {
  const queue = queueName(command['queue']);
  queues.authorize('write', queue);
  const data = text(command['data'], 'data', JOB_LIMITS.dataChars);
  const isKeyed = command['type'] === 'addKeyed';
  const key = (isKeyed ? text : optionalText)(command['key'], 'key');
  const traceparent = optionalText(command['traceparent'], 'traceparent');
  const delayMs = whole(command['delayMs'] ?? 0, 'delay', 0, LAST_DATE);
  // A date that has passed means now, so that it does not overtake the jobs that wait.
  const at = whole(command['at'] ?? 0, 'date', 0, LAST_DATE);
  const rule = isKeyed && command['rule'] ? repeatRuleOf(fields(command['rule'])) : undefined;
  const job = {
    queue,
    number: 0,
    due: Math.max(at, queues.date + delayMs),
    key,
    traceparent,
    rule,
  };
  let lane: Lane | undefined = rule && Lane.unplanned;
  const holder = withKey(queues.state, 'keys', job);
  if (holder !== undefined) {
    const blocked = withKey(queues.state, 'blockedKeys', job);
    const rival = holder.isDiscarded ? blocked : holder;
    const replaces = isKeyed && command['replace'] === true;
    if (rival !== undefined && !replaces) return { id: idOf(blocked ?? rival), added: false };
    if (blocked !== undefined) queues.remove(blocked);
    if (holder.lane === Lane.running) {
      if (holder.rule) queues.change(holder, { rule: undefined });
      lane = Lane.blocked;
    } else {
      queues.remove(holder);
      // A program that declares its rules at each start must not skip a date that is due.
      if (job.due === queues.date && hasRule(holder, rule)) {
        job.due = holder.due;
        if (holder.lane !== Lane.unplanned) lane = undefined;
      }
    }
  }
  const bytes = Queues.bytesOf(data, job);
  if (!makeRoom(queues, queue, bytes)) throw queueFull(queues, queue, bytes);
  queues.open(queue);
  job.number = queues.nextNumber();
  return { id: idOf(queues.insert(job, data, lane)), added: true };
}

function hasRule({ rule }: Job, other: Job['rule']): boolean {
  return rule !== undefined && rule.cron === other?.cron && rule.timeZone === other.timeZone;
}
