/** Reads the whole input of an import into records, or rejects it. */
import { isUtf8 } from 'node:buffer';
import { unreachable } from '../../base/index.ts';
import { layoutOf, type FormatOptions } from './format.ts';
import { linesOf } from './input-text.ts';
import { readJson } from './json.ts';
import { readLines } from './lines.ts';
import { InputFault } from './record.ts';
import { RecordList, type RecordOptions } from './record-list.ts';
import { readTable } from './table.ts';

export type ReadOptions = FormatOptions & RecordOptions;

/**
 * Reads JSON, a table or lines of `key TAB value` from UTF-8 without a byte order mark.
 * @throws ExitError that names the first line with a fault
 */
export function readRecords(input: Buffer, options: ReadOptions): RecordList {
  const list = new RecordList(input, options);
  try {
    checkUtf8(list);
    read(list, options);
    return list;
  } catch (error) {
    throw error instanceof InputFault ? list.rejection(error.message) : error;
  }
}

function checkUtf8(list: RecordList): void {
  if (isUtf8(list.input)) return;
  for (const { start, end } of linesOf(list.input)) {
    list.moveTo(start);
    if (!isUtf8(list.input.subarray(start, end))) break;
  }
  throw new InputFault(
    "not UTF-8: specify the file's encoding, for example with --encoding windows-1252",
  );
}

function read(list: RecordList, options: ReadOptions): void {
  const layout = layoutOf(list, options);
  switch (layout.type) {
    case 'json':
      return readJson(list, layout.source);
    case 'table':
      return readTable(list, layout);
    case 'lines':
      return readLines(list, layout.isLiteral);
    default:
      return unreachable(layout);
  }
}
