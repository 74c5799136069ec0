/** The table of the requests of jobs: their fields, each with the feature that brings it. */
import type { Feature } from '../../base/index.ts';
import type { JobRequest } from './job-types.ts';

/** The names of an object's fields, or the positions of a tuple. */
type Names<T> = T extends readonly unknown[] ? `${number}` : T extends object ? string : never;
type Table<T> = { readonly [Name in keyof T & Names<T>]-?: Field<NonNullable<T[Name]>> };
/** A field with parts has their table, too. A list has the table of its items in brackets. */
// oxfmt-ignore
type Field<T> = T extends readonly (infer Item extends object)[] ? [Feature, [Table<Item>]]
  : keyof Table<T> extends never ? Feature : [Feature, Table<T>];
export type FieldTable = { [name: string]: Feature | [Feature, FieldTable | [FieldTable]] };

/**
 * The feature of `type` is that of the request itself. Level 5 ignores a later field, so only
 * `sync` has such fields, and works without them.
 */
// oxfmt-ignore
export const JOB_REQUESTS: { readonly [One in JobRequest as One['type']]: Table<One> } = {
  add: {
    type: 'jobs', queue: 'jobs', data: 'jobs', key: 'jobs', delayMs: 'jobs', at: 'jobs',
    traceparent: 'jobs',
  },
  addKeyed: {
    type: 'jobHandles', queue: 'jobs', data: 'jobs', key: 'jobs', delayMs: 'jobs', at: 'jobs',
    traceparent: 'jobs', replace: 'jobHandles',
    rule: ['jobHandles', { cron: 'jobs', timeZone: 'jobs' }],
  },
  sync: {
    type: 'jobs', holds: 'jobs', isLeaving: 'jobs', leaves: 'jobHandles',
    worker: ['jobs', { label: 'jobs', node: 'jobs', since: 'jobs' }],
    ended: ['jobs', [{ 0: 'jobs', 1: 'jobs', 2: 'jobs', 3: 'jobs', 4: 'jobs', 5: 'jobRetention' }]],
    wants: ['jobs', [{
      queue: 'jobs', count: 'jobs', plan: ['jobs', { 0: 'jobs', 1: 'jobs' }], overdue: 'jobHandles',
      policy: ['jobs', {
        limit: 'jobs', attempts: 'jobs', lostRuns: 'jobs', lostDelayMs: 'jobs',
        keepDoneMs: 'jobRetention', keepDeadMs: 'jobRetention',
        rule: ['jobs', { cron: 'jobs', timeZone: 'jobs', missed: 'jobs', overlap: 'jobs' }],
      }],
    }]],
  },
  sweep: { type: 'jobs', missing: 'jobs', needed: 'jobs' },
  retry: { type: 'jobs', id: 'jobs' },
  discard: { type: 'jobs', id: 'jobs' },
  discardKeyed: { type: 'jobHandles', queue: 'jobs', key: 'jobs' },
  runNow: { type: 'jobs', queue: 'jobs' },
  queues: { type: 'jobs' },
  get: { type: 'jobHandles', id: 'jobs' },
  getKeyed: { type: 'jobHandles', queue: 'jobs', key: 'jobs' },
  list: { type: 'jobs', queue: 'jobs', state: 'jobs', after: 'jobs', limit: 'jobs' },
};

export function jobRequestFields(type: string): (FieldTable & { type: Feature }) | undefined {
  return Object.hasOwn(JOB_REQUESTS, type) ? JOB_REQUESTS[type as JobRequest['type']] : undefined;
}

type Visit = (feature: Feature | undefined, name: string, holder: Record<string, unknown>) => void;

/** Visits each field that is set, before its parts. An unknown one has no feature. */
export function visitJobFields(value: unknown, table: FieldTable, visit: Visit): void {
  if (typeof value !== 'object' || value === null) return;
  const holder = value as Record<string, unknown>;
  for (const name of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const part = holder[name];
    if (part === undefined) continue;
    const field = Object.hasOwn(table, name) ? table[name] : undefined;
    visit(typeof field === 'object' ? field[0] : field, String(name), holder);
    if (typeof field !== 'object') continue;
    const parts = field[1];
    if (!Array.isArray(parts)) visitJobFields(part, parts, visit);
    else if (Array.isArray(part)) for (const item of part) visitJobFields(item, parts[0], visit);
  }
}
