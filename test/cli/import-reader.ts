/** Runs the reader of `import` without a cluster. */
import assert from 'node:assert/strict';
import { readRecords, type ReadOptions } from '../../src/cli/import/index.ts';
import type { ImportRecord } from '../../src/cli/import/record.ts';

interface Read {
  readonly pairs: Readonly<Record<string, string>>;
  readonly records: readonly ImportRecord[];
  readonly faults: readonly string[];
}

/** Reads an input that arrives in chunks of some bytes. */
export async function read(
  input: Uint8Array | string,
  options: ReadOptions = {},
  chunkBytes = 7,
): Promise<Read> {
  const bytes = Buffer.from(input);
  const chunks = async function* (): AsyncGenerator<Buffer> {
    for (let at = 0; at < bytes.length; at += chunkBytes) {
      yield bytes.subarray(at, at + chunkBytes);
    }
  };
  const records: ImportRecord[] = [];
  const faults: string[] = [];
  for await (const { line, parsed } of readRecords(chunks(), options)) {
    if (parsed.type === 'record') records.push(parsed.record);
    if (parsed.type === 'bad') faults.push(`${line}: ${parsed.reason}`);
  }
  const pairs = records.map(({ key, value }) =>
    [key, value].map((one) => Buffer.from(one).toString()),
  );
  return { pairs: Object.fromEntries(pairs), records, faults };
}

export async function reads(
  input: Uint8Array | string,
  expected: Readonly<Record<string, string>>,
  options: ReadOptions = {},
): Promise<void> {
  const { pairs, faults } = await read(input, options);
  assert.deepEqual({ pairs, faults }, { pairs: expected, faults: [] }, String(input));
}
