/** Prints lists of any length. Only a table needs all rows before it can print the first. */
import { printableJson } from '../../base/index.ts';
import type { RegistryRecord } from '../../client/index.ts';
import {
  cellText,
  RECORD_COLUMNS,
  recordJson,
  recordRow,
  tableLines,
  valueAsText,
  writeOut,
  type Format,
  type Row,
  lineText,
} from '../output.ts';

/** How the items of a list look in each format. An item may have several lines and rows. */
export interface ListLayout<Item> {
  readonly json: (item: Item) => unknown;
  /** The separator between two items in JSON; a comma by default. */
  readonly separator?: string;
  /**
   * Returns an item's lines in the simple format. `printList` escapes the fields and joins them
   * with tabs.
   */
  readonly lines: (item: Item) => readonly Row[];
  readonly columns: readonly string[];
  readonly rows: (item: Item) => readonly Row[];
}

/** The layout of a list whose simple format has the same fields as its table. */
export function layoutOf<Item>(
  columns: readonly string[],
  row: (item: Item) => Row,
): ListLayout<Item> {
  const rows = (item: Item): readonly Row[] => [row(item)];
  return { json: (item) => item, lines: rows, columns, rows };
}

/** Prints each item as soon as the reader has consumed the previous ones. */
export async function printList<Item>(
  format: Format,
  items: Iterable<Item> | AsyncIterable<Item>,
  layout: ListLayout<Item>,
): Promise<void> {
  if (format === 'table') {
    const rows: string[][] = [];
    for await (const item of items) {
      for (const row of layout.rows(item)) rows.push(row.map(cellText));
    }
    for (const line of tableLines(layout.columns, rows)) await writeOut(`${line}\n`);
  } else if (format === 'json') {
    let lead = '[';
    for await (const item of items) {
      await writeOut(`${lead}${printableJson(JSON.stringify(layout.json(item)))}`);
      lead = layout.separator ?? ',';
    }
    await writeOut(lead === '[' ? '[]\n' : ']\n');
  } else {
    for await (const item of items) {
      for (const line of layout.lines(item)) await writeOut(`${lineText(line)}\n`);
    }
  }
}

/** The layout for a list of records with their values. */
export const RECORDS: ListLayout<RegistryRecord> = {
  json: recordJson,
  lines: ({ key, value }) => [[key, valueAsText(value)]],
  columns: RECORD_COLUMNS,
  rows: (record) => [recordRow(record)],
};
