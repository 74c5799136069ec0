/**
 * Encodes a run for its report: as JSON with the long lists turned into columns, so that ten
 * thousand operations stay small. Decoding returns an equal record. Encoder and decoder are both
 * here, and the page includes this file.
 */
import type { Operation, OperationType } from '../history/operation.ts';
import type { Message, RunRecord } from '../simulation/run-record.ts';
import { jsonText } from '../history/json.ts';

/**
 * The order that was found for one part of the history; the numbers are positions in the history.
 */
export interface DrawnOrder {
  readonly checker: string;
  readonly part: string;
  readonly operations: readonly number[];
  readonly end: 'whole' | 'stuck' | 'gaveUp';
  /** The operation that cannot be placed after `operations`; -1 if there is none. */
  readonly stuck: number;
}

/** The data that a page is made from. */
export interface PageData {
  readonly record: RunRecord;
  readonly orders: readonly DrawnOrder[];
}

/** Marks an absent value in a column of indexes into `EncodedPage.values`. */
const ABSENT = -1;
const TYPES: readonly OperationType[] = ['ok', 'fail', 'info'];

/** The operations as one array per field. `more` has any unknown fields, by operation index. */
interface OperationColumns {
  readonly process: number[];
  readonly call: number[];
  readonly return: (number | null)[];
  readonly type: number[];
  readonly f: number[];
  readonly key: number[];
  readonly value: number[];
  readonly output: number[];
  readonly revision: (number | null)[];
  readonly error: number[];
  readonly node: number[];
  readonly more: Record<string, unknown>;
}

interface MessageColumns {
  readonly from: number[];
  readonly to: number[];
  readonly type: number[];
  readonly sentMs: number[];
  readonly receivedMs: (number | null)[];
  readonly text: number[];
}

export interface EncodedPage {
  readonly record: Omit<RunRecord, 'history' | 'messages'>;
  readonly messages: { readonly sent: number; readonly choice: string };
  readonly orders: readonly DrawnOrder[];
  /** Every key, value, output and name, once each. */
  readonly values: readonly unknown[];
  readonly operationColumns: OperationColumns;
  readonly messageColumns: MessageColumns;
}

export function encodePage({ record, orders }: PageData): EncodedPage {
  const { history, messages, ...rest } = record;
  const values = new Values();
  return {
    record: rest,
    messages: { sent: messages.sent, choice: messages.choice },
    orders,
    operationColumns: columnsOfOperations(history, values),
    messageColumns: columnsOfMessages(messages.kept, values),
    values: values.list,
  };
}

export function decodePage(page: EncodedPage): PageData {
  const { operationColumns, messageColumns, values, orders } = page;
  const history = operationColumns.process.map((_, i) => operationAt(operationColumns, values, i));
  const kept = messageColumns.from.map((_, i) => messageAt(messageColumns, values, i));
  return { record: { ...page.record, history, messages: { ...page.messages, kept } }, orders };
}

/** Interns JSON values: equal values get the same index in `list`. */
class Values {
  readonly list: unknown[] = [];
  readonly #positions = new Map<string, number>();

  positionOf(value: unknown): number {
    if (value === undefined) return ABSENT;
    const text = jsonText(value);
    let position = this.#positions.get(text);
    if (position === undefined) {
      position = this.list.push(value) - 1;
      this.#positions.set(text, position);
    }
    return position;
  }
}

function columnsOfOperations(history: readonly Operation[], values: Values): OperationColumns {
  const columns: OperationColumns = {
    process: [],
    call: [],
    return: [],
    type: [],
    f: [],
    key: [],
    value: [],
    output: [],
    revision: [],
    error: [],
    node: [],
    more: {},
  };
  history.forEach((operation, i) => {
    const { process, call, type, f, key, value, output, revision, error, node, ...rest } =
      operation;
    const { return: end, ...more } = rest;
    columns.process.push(process);
    columns.call.push(call);
    columns.return.push(end);
    columns.type.push(TYPES.indexOf(type));
    columns.f.push(values.positionOf(f));
    columns.key.push(values.positionOf(key));
    columns.value.push(values.positionOf(value));
    columns.output.push(values.positionOf(output));
    columns.revision.push(revision ?? null);
    columns.error.push(values.positionOf(error));
    columns.node.push(values.positionOf(node));
    if (Object.keys(more).length > 0) columns.more[i] = more;
  });
  return columns;
}

function operationAt(columns: OperationColumns, values: readonly unknown[], i: number): Operation {
  const fields: Record<string, unknown> = {
    process: columns.process[i],
    f: values[columns.f[i]!],
    call: columns.call[i],
    return: columns.return[i],
    type: TYPES[columns.type[i]!],
  };
  const revision = columns.revision[i];
  if (revision !== null) fields['revision'] = revision;
  for (const name of ['key', 'value', 'output', 'error', 'node'] as const) {
    const position = columns[name][i]!;
    if (position !== ABSENT) fields[name] = values[position];
  }
  return Object.assign(fields, columns.more[i]) as object as Operation;
}

function columnsOfMessages(messages: readonly Message[], values: Values): MessageColumns {
  return {
    from: messages.map(({ from }) => values.positionOf(from)),
    to: messages.map(({ to }) => values.positionOf(to)),
    type: messages.map(({ type }) => values.positionOf(type)),
    sentMs: messages.map(({ sentMs }) => sentMs),
    receivedMs: messages.map(({ receivedMs }) => receivedMs),
    text: messages.map(({ text }) => values.positionOf(text)),
  };
}

function messageAt(columns: MessageColumns, values: readonly unknown[], i: number): Message {
  const position = columns.text[i]!;
  return {
    from: values[columns.from[i]!] as string,
    to: values[columns.to[i]!] as string,
    type: values[columns.type[i]!] as string,
    sentMs: columns.sentMs[i]!,
    receivedMs: columns.receivedMs[i]!,
    ...(position !== ABSENT && { text: values[position] as string }),
  };
}
