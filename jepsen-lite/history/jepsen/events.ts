/** The events of Jepsen's histories: as EDN in `history.edn`, as JSON, or as lines of a log. */
import { HistoryError } from '../format.ts';
import { EdnReader, nameOf, type Located } from './edn.ts';

const TYPES = ['invoke', 'ok', 'fail', 'info'] as const;
/** A log line: process, type, operation and the rest, separated by spaces. */
const LOGGED = /(?:^|\s)(?!:type\s):?([\w.-]+)\s+:(invoke|ok|fail|info)\s+:?(\S+)(?:\s+(.*))?$/;
/** The fields of an event that a log shows as a map. An `info` says no more than a missing end. */
const MAP_TYPE = /[:"]type"?[\s:]+"?(invoke|ok|fail)(?![\w-])/;
const MAP_PROCESS = /[:"]process"?[\s:]+"?([\w.-]+)/;
/** After this line Jepsen logs its analysis, which quotes events as maps. */
const RUN_ENDED = /\b(?:Run complete|Analyzing)\b/;
/** EDN begins with a map whose first key is a keyword, or with a collection of such maps. */
const BEGINS_EDN = /^\s*(?:[[(]\s*)?(?:[;#)\]]|\{\s*:|$)/;

export interface Event {
  readonly type: (typeof TYPES)[number];
  /** A number or a name for a client, and `nemesis` for the fault injector. */
  readonly process: unknown;
  readonly f: string;
  readonly key?: string;
  readonly value: unknown;
  /** Nanoseconds since the test began. */
  readonly time?: number;
  readonly error?: unknown;
  readonly line: number;
}

/** @throws HistoryError for the first event that breaks a rule */
export function eventsOf(text: string): Generator<Event> {
  const first = text.trimStart().split('\n', 1)[0]!;
  return BEGINS_EDN.test(first) ? writtenEvents(text) : loggedEvents(text);
}

function* writtenEvents(text: string): Generator<Event> {
  for (const element of new EdnReader(text).elements()) yield eventOf(element);
}

/** @throws HistoryError if the value is not an event */
export function eventOf({ value: element, line }: Located): Event {
  if (typeof element !== 'object' || element === null || Array.isArray(element)) {
    const example = '{:type :invoke, :process 0, :f :read, :value nil}';
    throw new HistoryError(line, `an event is a map, such as ${example}`);
  }
  const fields = element as Readonly<Partial<Event>>;
  const { type, process = 0, f = 'txn', value = null, key, time, error } = fields;
  if (type === undefined || !TYPES.includes(type)) {
    throw new HistoryError(line, 'the :type of an event is :invoke, :ok, :fail or :info');
  }
  return {
    type,
    process,
    f: nameOf(f),
    value,
    line,
    ...(key !== undefined && { key: nameOf(key) }),
    ...(typeof time === 'number' && { time }),
    ...(error !== undefined && { error }),
  };
}

function* loggedEvents(text: string): Generator<Event> {
  let line = 0;
  let hasCall = false;
  let isAnalysis = false;
  const lastTypes = new Map<string, string>();
  for (const logged of text.split('\n')) {
    line++;
    const [, process, type = '', f = '', rest = ''] = LOGGED.exec(logged.trimEnd()) ?? [];
    if (process === undefined) {
      isAnalysis ||= RUN_ENDED.test(logged);
      if (!isAnalysis) checkSkipped(logged, line, lastTypes);
      continue;
    }
    // The nemesis may still act during the analysis.
    if (process !== 'nemesis') isAnalysis = false;
    lastTypes.set(process, type);
    const [value = null, error = value] = [...new EdnReader(rest, line).values()].map(
      (one) => one.value,
    );
    hasCall ||= type === 'invoke';
    const isNumber = /^\d+$/.test(process);
    yield {
      type: type as Event['type'],
      process: isNumber ? Number(process) : process,
      f: f === 'nil' ? 'txn' : f,
      value,
      error,
      line,
    };
  }
  if (hasCall) return;
  const first = text.split('\n').findIndex((one) => one.trim() !== '') + 1;
  const example = "'0 :invoke :read nil'";
  throw new HistoryError(first, `not JSON, not EDN, and no log with an operation like ${example}`);
}

/**
 * Checks that a skipped line of a log has no event of a client, unless it repeats that client's
 * last one. Such a map is not read, since it may as well be a quotation in an error.
 */
function checkSkipped(text: string, line: number, lastTypes: ReadonlyMap<string, string>): void {
  const [, type] = MAP_TYPE.exec(text) ?? [];
  const [, process = ''] = MAP_PROCESS.exec(text) ?? [];
  if (type === undefined || process === 'nemesis' || lastTypes.get(process) === type) return;
  const fact = 'this log has an event as a map, which would not be checked';
  const remedy = "check the run's history.edn, or delete the line if it only quotes an event";
  throw new HistoryError(line, `${fact}: ${remedy}`);
}
