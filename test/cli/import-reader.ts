/** Runs the reader of `import` without a cluster. */
import assert from 'node:assert/strict';
import { readRecords, type ReadOptions } from '../../src/cli/import/index.ts';
import { toUtf8 } from '../../src/cli/import/input-text.ts';
import type { RecordList } from '../../src/cli/import/record-list.ts';

type Input = Uint8Array | string;
type Options = ReadOptions & { readonly encoding?: string };

export async function read(input: Input, options: Options = {}): Promise<RecordList> {
  return readRecords(await toUtf8(Buffer.from(input), options.encoding), options);
}

/** Checks that the input has exactly these keys and values, and returns the notes on it. */
export async function reads(
  input: Input,
  expected: Readonly<Record<string, string>>,
  options: Options = {},
): Promise<readonly string[]> {
  const { records, notes } = await read(input, options);
  const pairs = records.map(({ key, value }) =>
    [key, value].map((one) => Buffer.from(one).toString()),
  );
  assert.deepEqual(Object.fromEntries(pairs), expected, String(input));
  return notes;
}

/** Checks that the whole input is rejected, for this cause in this line. */
export async function rejects(
  input: Input,
  line: number,
  cause: RegExp,
  options: Options = {},
): Promise<void> {
  const message = new RegExp(`^nothing was imported: line ${line}: .*${cause.source}`);
  await assert.rejects(read(input, options), { message, exitCode: 2 }, String(input));
}
