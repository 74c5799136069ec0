/** Shows what one state machine or queue holds, and retries or discards its dead letters. */
import type { FoundJob } from '../../../client/api/jobs.ts';
import type { Page, PageRequest } from '../../../client/machines/inspection.ts';
import { inspectorOf, type MachineInspector } from '../../../client/machines/inspector.ts';
import type { PageRegistry } from '../http-node.ts';
import type { MachineItem, MachineItemsView, SettledView } from '../page/machine-data.ts';
import { HttpError } from '../reply.ts';
import { LOCAL } from './point-in-time.ts';
import { limitIn } from './parameters.ts';
import { TIMEOUT } from './key.ts';

/** Longer values are truncated to this many characters. */
const MAX_CHARS = 2_000;

export async function machineView(
  registry: PageRegistry,
  query: URLSearchParams,
): Promise<MachineItemsView> {
  const inspector = inspectorFor(registry, query.get('machine'));
  const page = { after: query.get('after') ?? undefined, limit: limitIn(query) };
  switch (query.get('part') ?? '') {
    case 'state':
      return await stateView(inspector, query.get('property'), page);
    case 'timers':
      return viewOf(
        await inspector.timers(page),
        ({ id, command, next, cron, timeZone, attempts, error }) => {
          const note = cron === undefined ? undefined : `${cron} ${timeZone}`;
          return { id, text: textOf(command), at: next, note, attempts, error };
        },
      );
    case 'effects':
      return viewOf(await inspector.effects(page), ({ id, effect, date, attempts, error }) => {
        return { id, text: textOf(effect), at: date, attempts, error };
      });
    case 'dead-letters':
      return viewOf(await inspector.deadLetters(page), (letter) => {
        const { id, type, failedAt, attempts, error } = letter;
        const text = textOf(letter.type === 'effect' ? letter.effect : letter.command);
        return { id, text, at: failedAt, note: type, attempts, error };
      });
    default:
      throw new HttpError(400, 'part must be state, timers, effects or dead-letters');
  }
}

async function stateView(
  inspector: MachineInspector,
  property: string | null,
  page: PageRequest,
): Promise<MachineItemsView> {
  if (property !== null) {
    return viewOf(await inspector.entries(property, page), ({ key, value }) => {
      return { id: key === undefined ? property : textOf(key), text: textOf(value) };
    });
  }
  return viewOf(
    { items: await inspector.properties() },
    ({ name, type, bytes, entries, value }) => {
      const content = value === undefined ? { bytes, entries, note: type } : {};
      return { id: name, text: textOf(value), ...content };
    },
  );
}

export async function queueView(
  { jobs }: PageRegistry,
  query: URLSearchParams,
): Promise<MachineItemsView> {
  const queue = query.get('queue') ?? '';
  const after = query.get('after') ?? undefined;
  const state = (query.get('part') ?? 'dead') as FoundJob['state'];
  const limit = limitIn(query);
  const found = [...(await jobs.list({ ...LOCAL, queue, state, after, limit: limit + 1 }))];
  const more = found.splice(limit).length > 0 && { next: found.at(-1)!.cursor };
  return viewOf({ items: found, ...more }, (job) => {
    const { id, data, due, key, rule, worker, attempt, error, stack, result } = job;
    const attempts = state === 'running' || state === 'done' ? attempt - 1 : attempt;
    const repeats = rule && `${rule.cron} ${rule.timeZone}`;
    const notes = [job.isOverdue && 'overdue', job.isSuperseded && 'superseded'];
    const facts = [key && `key ${key}`, repeats, worker, ...notes];
    const note = facts.filter(Boolean).join(', ') || undefined;
    const ending = { error, stack, result: textOf(result) || undefined };
    return { id, text: textOf(data), at: due, note, attempts, ...ending };
  });
}

/** Retries or discards a dead letter. `body` is an unvalidated `Settlement`. */
export async function settle(registry: PageRegistry, body: unknown): Promise<SettledView> {
  const { machine, id, action } = Object(body) as Record<string, unknown>;
  if (typeof id !== 'string' || (action !== 'retry' && action !== 'discard')) {
    throw new HttpError(400, 'id must name a dead letter, and action must be retry or discard');
  }
  if (machine === undefined)
    return { found: Number(await registry.jobs[action](id, { timeout: TIMEOUT })) };
  const { backlog } = inspectorFor(registry, machine);
  return { found: await backlog[action](id, { timeout: TIMEOUT }) };
}

function inspectorFor(registry: PageRegistry, name: unknown): MachineInspector {
  if (typeof name !== 'string' || name === '') throw new HttpError(400, 'machine is missing');
  return registry.machine(inspectorOf(name, LOCAL));
}

function viewOf<Item>(page: Page<Item>, itemOf: (item: Item) => MachineItem): MachineItemsView {
  return { ...page, items: page.items.map(itemOf) };
}

function textOf(value: unknown): string {
  const json = JSON.stringify(value) ?? '';
  return json.length > MAX_CHARS ? `${json.slice(0, MAX_CHARS)}…` : json;
}
