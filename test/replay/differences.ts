/** Compares the outcomes of a replay with the recorded ones, and describes a difference. */
import {
  commandsInBatch,
  decodeCommand,
  decodeResult,
  splitResults,
  type RegistryResult,
} from '../../src/registry/index.ts';
import { toBytes, toText, type Outcome, type RecordedEntry, type Section } from './log-file.ts';

const MAX_SHOWN = 600;

/** The outcome that a build must have: that of the latest release that was compared. */
export function expectedOf(entry: RecordedEntry): Outcome {
  return entry.changes?.at(-1) ?? entry;
}

export function isSame(one: Outcome, other: Outcome): boolean {
  return one.result === other.result && one.snapshot === other.snapshot;
}

/** Describes the first entry whose outcome is not the expected one; undefined if there is none. */
export function firstDifference(
  section: Section,
  outcomes: readonly Outcome[],
): string | undefined {
  const at = section.entries.findIndex((entry, i) => !isSame(expectedOf(entry), outcomes[i]!));
  return at === -1 ? undefined : describeDifference(section, at, outcomes[at]!);
}

export function describeDifference(section: Section, at: number, actual: Outcome): string {
  const entry = section.entries[at]!;
  const expected = expectedOf(entry);
  const lines = [`"${section.name}", entry ${entry.index}: ${describeEntry(section, entry)}`];
  if (expected.result === actual.result) {
    const before = section.entries.slice(0, at).findLast(({ snapshot }) => snapshot !== undefined);
    const first = (before?.index ?? 0) + 1;
    lines.push(`  entries ${first} to ${entry.index} have the recorded results, but another state`);
    lines.push(
      `  recorded snapshot: ${expected.snapshot}`,
      `  actual snapshot:   ${actual.snapshot}`,
    );
  } else {
    lines.push(`  recorded result: ${describeResult(section, entry, expected)}`);
    lines.push(`  actual result:   ${describeResult(section, entry, actual)}`);
  }
  return lines.join('\n');
}

/** Decodes the result of a registry command. Undefined for the results of a batch. */
export function resultOf(command: string, result: string): RegistryResult | undefined {
  const bytes = toBytes(result);
  const sent = unlessMalformed(() => decodeCommand(toBytes(command)));
  return unlessMalformed(() => decodeResult(bytes, sent && { ...sent.header, ...sent }));
}

/** Returns undefined if decoding fails. The logs contain malformed commands on purpose. */
export function unlessMalformed<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch {
    return undefined;
  }
}

function describeEntry({ subject }: Section, { command, level, seed }: RecordedEntry): string {
  if (seed !== undefined) return 'a recovery';
  if (command === undefined) return level === undefined ? 'a clock note' : `level ${level} begins`;
  if (subject === 'machine') return shown(command);
  return shown(unlessMalformed(() => decodeCommand(toBytes(command))) ?? command);
}

function describeResult(
  { subject }: Section,
  { command = '' }: RecordedEntry,
  { result = '' }: Outcome,
): string {
  if (subject === 'machine') return shown(result);
  const parts = commandsInBatch(toBytes(command));
  const decodeParts = (): unknown =>
    splitResults(toBytes(result), parts!.length).map((one, i) =>
      resultOf(toText(parts![i]!), toText(one)),
    );
  return shown(resultOf(command, result) ?? unlessMalformed(decodeParts) ?? result);
}

function shown(value: unknown): string {
  const text = JSON.stringify(value, function (this: Record<string, unknown>, key, one: unknown) {
    const original = this[key];
    if (original instanceof Uint8Array) return toText(original);
    return original instanceof Map ? Array.from(original) : one;
  });
  return text.length <= MAX_SHOWN ? text : `${text.slice(0, MAX_SHOWN)}...`;
}
