/**
 * The form in which settings and limits are declared. A table is plain data, so that pure modules
 * and the client can read it. The zod schemas of the API and the command line are built from it.
 */

/** The numbers that a setting accepts. */
export interface NumberRange {
  /** The rule in words, for errors. It completes the sentence "It must be ...". */
  readonly text: string;
  readonly includes: (value: number) => boolean;
}

export const POSITIVE: NumberRange = {
  text: 'a number above 0',
  includes: (value) => value > 0 && value < Infinity,
};

export const POSITIVE_OR_ZERO: NumberRange = {
  text: '0 or a number above it',
  includes: (value) => value >= 0 && value < Infinity,
};

export const POSITIVE_OR_INFINITE: NumberRange = {
  text: POSITIVE.text,
  includes: (value) => value > 0,
};

export const POSITIVE_INTEGER: NumberRange = {
  text: 'a whole number of at least 1',
  includes: (value) => Number.isSafeInteger(value) && value >= 1,
};

export interface NumberSetting {
  readonly default: number;
  readonly range: NumberRange;
}

export interface BooleanSetting {
  readonly default: boolean;
  readonly range?: never;
}

export type Setting = NumberSetting | BooleanSetting;

/**
 * A table with one entry for each setting in the public interface `Values`. The interface is
 * written out rather than derived from the table, because it carries the comments that users read,
 * and `isolatedDeclarations` derives no type from the table's expressions.
 *
 * A table compiles only with exactly one entry for each member of `Values`, of the same type.
 */
export type SettingTable<Values> = {
  readonly [Name in keyof Values]-?: Values[Name] extends boolean ? BooleanSetting : NumberSetting;
};

/** Maps each entry of a table, and keeps the names and their order. */
export function mapSettings<Name extends string, Entry, Result>(
  table: Readonly<Record<Name, Entry>>,
  map: (entry: Entry, name: Name) => Result,
): Record<Name, Result> {
  const entries = Object.entries<Entry>(table);
  const mapped = entries.map(([name, entry]) => [name, map(entry, name as Name)]);
  return Object.fromEntries(mapped) as Record<Name, Result>;
}

export function defaultsOf<Values>(table: SettingTable<Values>): Values {
  return mapSettings(table as Record<string, Setting>, (setting) => setting.default) as Values;
}
