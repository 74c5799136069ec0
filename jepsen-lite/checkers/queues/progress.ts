/** The rule of progress: while a majority serves and a worker is free, no due job waits long. */
import type { Operation } from '../../history/operation.ts';
import { first, msText } from '../callers/rules.ts';
import type { Rule } from '../rules.ts';
import { NODE_PROGRESS_MS, PROGRESS_MS, type Declaration, type Served } from './records.ts';
import { NS_PER_MS, type Era, type JobsView, type Run } from './view.ts';

type Span = readonly [fromNs: number, toNs: number];
type Wait = readonly [what: string, ...Span];

const endNsOf = ({ end, exit }: Run): number => (end ?? exit)?.call ?? Infinity;

/** A repeat waits from the end of the run before, so its delay counts against the bound. */
function waitsOf(era: Era, queue: string, { rule }: Declaration, { nsOf }: JobsView): Wait[] {
  const runs = era.runs.filter((run) => run.queue === queue);
  const waitOf = (id: string, due: number, next: Run | undefined): Wait => {
    const before = era.jobs.get(id)?.findLast(({ token }) => token < (next?.token ?? Infinity));
    return [id, before ? endNsOf(before) : nsOf(due), next?.begin.call ?? Infinity];
  };
  const left = (era.listed ?? []).filter((job) => job.queue === queue && job.state !== 'dead');
  const begins = [-Infinity, ...runs.map(({ begin }) => begin.call).toSorted((a, b) => a - b)];
  return [
    ...runs.map((run) => waitOf(run.id, run.due, run)),
    ...left.map(({ id, due }) => waitOf(id, due, undefined)),
    ...(rule ? begins : []).map((ns, i): Wait => ['a date', ns, begins[i + 1] ?? Infinity]),
  ];
}

/** The parts of a span in which a handler had a free slot, and its queue was below its `limit`. */
function freeSpans(era: Era, queue: string, declared: Declaration, [fromNs, toNs]: Span): Span[] {
  const { handler, concurrency, overlap = 'allow' } = declared;
  const limit = declared.limit ?? (overlap === 'allow' ? Infinity : 1);
  const runs = era.runs.filter((run) => run.queue === queue && endNsOf(run) > fromNs);
  const spans: Span[] = [];
  let freeNs = fromNs;
  for (const ns of runs.map(({ begin }) => begin.call).toSorted((a, b) => a - b)) {
    const going = runs.filter((run) => run.begin.call <= ns && ns <= endNsOf(run));
    const own = going.filter((run) => run.handler === handler);
    if (going.length < limit && own.length < concurrency) continue;
    spans.push([freeNs, Math.min(ns, toNs)]);
    freeNs = Math.max(freeNs, Math.min(...going.map(endNsOf)));
  }
  return [...spans, [freeNs, toNs]];
}

export const dueJobsBegin: Rule<JobsView> = (view) =>
  first(view.hasTrueDates ? view.eras : [], (era) =>
    first(era.named('served'), (served) =>
      first(era.named('declare'), (declare) => longWait(view, era, served, declare)),
    ),
  );

function longWait(view: JobsView, era: Era, served: Operation, declare: Operation) {
  const { program, from, away } = served.value as Served;
  const [queue, declared] = [declare.key!, declare.value as Declaration];
  if (declared.program !== program) return undefined;
  const kind = era.named('start').find(({ value }) => value === program)?.output;
  const boundMs = kind === 'client' ? PROGRESS_MS : NODE_PROGRESS_MS;
  const free = freeSpans(era, queue, declared, [view.nsOf(from), served.call]);
  return first(waitsOf(era, queue, declared, view), ([what, fromNs, toNs]) => {
    const waitedNs = Math.max(...free.map(([a, b]) => Math.min(b, toNs) - Math.max(a, fromNs)));
    if (waitedNs <= boundMs * NS_PER_MS) return undefined;
    const cluster = away.length === 0 ? 'the cluster' : `the majority without ${away.join(', ')}`;
    const fact = `${what} of ${queue} waited for ${msText(waitedNs)}`;
    const message = `no progress: ${fact}, while ${cluster} served and ${program} was free`;
    return { message, operations: [declare, served] };
  });
}
