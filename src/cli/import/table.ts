/** Reads the rows of a table in CSV or TSV. Quotes must follow RFC 4180. */
import { CsvError, parse } from 'csv-parse/sync';
import type { Table } from './format.ts';
import { FIELDS, InputFault, recordOf, unknownField, type Field } from './record.ts';
import type { RecordList } from './record-list.ts';

const QUOTE_RULE = 'put quotes around the whole cell, and double each quote within it';

/** @throws InputFault */
export function readTable(list: RecordList, table: Table): void {
  const columns = columnsOf(table.names);
  const rows = list.input.subarray(table.start);
  let rowStart = 0;
  list.moveTo(table.start);
  const onRow = (cells: readonly string[], rowEnd: number): void => {
    const isQuoted = (cell: string): boolean =>
      rows.subarray(rowStart, rowEnd).includes(`"${cell.replaceAll('"', '""')}"`);
    // Between quotes, spaces can be a key.
    if (cells.some((cell) => cell.trim() !== '' || (cell !== '' && isQuoted(cell)))) {
      const fields = fieldsOf(cells, columns, table.names);
      checkSpaces(fields, isQuoted);
      list.add(recordOf(fields));
    }
    rowStart = rowEnd;
    list.moveTo(table.start + rowStart);
  };
  try {
    parse(rows, {
      delimiter: table.delimiter,
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_column_count: true,
      trim: table.isPadded,
      on_record: (cells, { bytes }) => void onRow(cells, bytes),
    });
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    const fault = error.code === 'INVALID_OPENING_QUOTE' ? 'stands within a cell' : 'is not closed';
    throw new InputFault(`a quote ${fault}: ${QUOTE_RULE}`);
  }
}

type Fields = Partial<Record<Field, string>>;

/** The field in each column; undefined under a heading that is unknown or repeated. */
type Columns = readonly (Field | undefined)[];

function columnsOf(names: readonly string[]): Columns {
  const fields = names.map((name) =>
    FIELDS.find((field) => field.toLowerCase() === name.toLowerCase()),
  );
  return fields.map((field, at) => (fields.indexOf(field) === at ? field : undefined));
}

function fieldsOf(cells: readonly string[], columns: Columns, names: readonly string[]): Fields {
  if (names.every((name, at) => name === cells[at]?.trim())) {
    throw new InputFault('this repeats the header line: remove it');
  }
  const fields: Fields = {};
  for (const [at, cell] of cells.entries()) {
    const field = columns[at];
    if (field !== undefined) fields[field] = cell;
    else if (cell.trim() !== '') throw unreadCell(at, names[at]);
  }
  return fields;
}

/** Spaces around a key, or before a value, may be padding or text. Quotes make them text. */
function checkSpaces(fields: Fields, isQuoted: (cell: string) => boolean): void {
  const { key = '', value = '', keyEncoding } = fields;
  const remedy = 'remove it, or put quotes around the cell to keep it';
  if (!keyEncoding && /^ | $/.test(key) && !isQuoted(key)) {
    throw new InputFault(`the key begins or ends with a space: ${remedy}`);
  }
  if (value.startsWith(' ') && !isQuoted(value)) {
    throw new InputFault(`the value begins with a space: ${remedy}`);
  }
}

function unreadCell(at: number, heading = ''): InputFault {
  if (heading !== '') return unknownField('column', heading);
  const remedy = 'remove it, or put quotes around a value that contains the separator';
  return new InputFault(`cell ${at + 1} has no heading: ${remedy}`);
}
