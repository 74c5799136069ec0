/** Adds a job, beside or in place of those with its key. */
import { JOB_LIMITS, LAST_DATE } from '../registry/index.ts';
import { fields, optionalText, queueName, repeatRuleOf, text, whole } from './input.ts';
import type { Fields } from './input.ts';
import { Queues } from './queues.ts';
import { hasRule, renewRun } from './repeats.ts';
import { queueFull, makeRoom } from './retention.ts';
import { idOf, KEYED, Lane, withKey } from './state.ts';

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
  const due = Math.max(at, queues.date + delayMs);
  const job = { queue, number: 0, due, key, traceparent, rule };
  const [ruled, blocked, holder] = KEYED.map((index) => withKey(queues.state, index, job));
  const rival = ruled ?? blocked ?? (holder?.isDiscarded ? undefined : holder);
  if (rival && !(isKeyed && command['replace'] === true)) return { id: idOf(rival), added: false };
  const isRunning = holder?.lane === Lane.running;
  const isNow = due === queues.date;
  // Programs may declare their rules at each start. That changes no id, and no run that is due.
  const isSame = ruled && isNow && hasRule(ruled, rule);
  if (isSame && queues.state.data.get(idOf(ruled)) === data)
    return { id: idOf(ruled), added: true };
  const stays = isRunning || (rule && ruled && isNow);
  if (isRunning && rule && !isNow) queues.change(holder, { isDiscarded: true });
  for (const old of [blocked, ruled, stays ? undefined : holder]) if (old) queues.remove(old);
  const bytes = Queues.bytesOf(data, job);
  if (!makeRoom(queues, queue, bytes)) throw queueFull(queues, queue, bytes);
  queues.open(queue);
  job.number = queues.nextNumber();
  if (rule === undefined) queues.insert(job, data, holder && stays ? Lane.blocked : undefined);
  else {
    // The same rule keeps a date that has passed.
    const isKept = isSame && ruled.due <= due;
    const { lane, due: from } = isKept ? ruled : { lane: Lane.unplanned, due };
    queues.insert({ ...job, due: from, isSuspect: ruled?.isSuspect }, data, lane);
    if (holder?.lane === Lane.waiting) renewRun(queues, idOf(holder));
  }
  return { id: idOf(job), added: true };
}
