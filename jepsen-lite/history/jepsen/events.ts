/** The events of Jepsen's histories: as EDN in `history.edn`, as JSON, or as lines of a log. */
import { HistoryError } from '../format.ts';
import { EdnReader, nameOf, type Located } from './edn.ts';

const TYPES = ['invoke', 'ok', 'fail', 'info'] as const;
/** A log line: process, type, operation and the rest, separated by spaces. */
const LOGGED = /(?:^|\s)(\S+)\s+:(invoke|ok|fail|info)\s+:(\S+)(?:\s+(.*))?$/;
/** EDN begins with a map whose first key is a keyword, or with a collection of such maps. */
const BEGINS_EDN = /^\s*(?:[[(]\s*)?(?:[;#)\]]|\{\s*:|$)/;

export interface Event {
  readonly type: (typeof TYPES)[number];
  /** A number for a client, a name for a fault injector. */
  readonly process: unknown;
  readonly f: string;
  readonly key?: string;
  readonly value: unknown;
  /** Nanoseconds since the test began. */
  readonly time?: number;
  readonly error?: unknown;
  readonly line: number;
}

/** Whether a file with this first non-empty line holds Jepsen events. */
export function beginsJepsen(line: string): boolean {
  return BEGINS_EDN.test(line) || LOGGED.test(line);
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
  for (const logged of text.split('\n')) {
    line++;
    const [, process, type, f = '', rest = ''] = LOGGED.exec(logged.trimEnd()) ?? [];
    if (process === undefined) continue;
    const [value = null, error = value] = [...new EdnReader(rest, line).values()].map(
      (one) => one.value,
    );
    const isNumber = /^\d+$/.test(process);
    yield {
      type: type as Event['type'],
      process: isNumber ? Number(process) : process,
      f,
      value,
      error,
      line,
    };
  }
}
