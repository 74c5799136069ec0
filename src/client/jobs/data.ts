/** Converts the data of jobs to the JSON text that is stored, and back. */
import { HoldfastError, isPromise, messageOf } from '../../base/index.ts';
import { issuesText, valueIssues } from '../../base/standard-schema.ts';
import type { StandardSchema, Validation } from '../../base/standard-schema.ts';
import { JOB_LIMITS, type StoredJob } from '../../registry/schema/index.ts';
import type { FoundJob } from '../api/jobs.ts';
import { nextRun } from '../schedules/schedules.ts';
import { isAboutInstance, jsonText } from '../values/json-text.ts';

export type DataSchema = StandardSchema<unknown, unknown> | undefined;
type Maybe<T> = T | Promise<Awaited<T>>;

/** Calls `use` at once unless the schema is asynchronous, so that writes keep their order. */
function validate<T>(
  schema: NonNullable<DataSchema>,
  text: string,
  use: (outcome: Validation<unknown>) => T,
): Maybe<T> {
  const outcome = schema['~standard'].validate(parseData(text));
  return isPromise(outcome) ? (outcome.then(use) as Promise<Awaited<T>>) : use(outcome);
}

/** Passes the schema's output for a text to `use`. */
export function withOutput<T>(
  queue: string,
  schema: DataSchema,
  text: string,
  use: (output: unknown) => T,
): Maybe<T> {
  if (schema === undefined) return use(parseData(text));
  return validate(schema, text, (outcome) => {
    if (outcome.issues === undefined) return use(outcome.value);
    const issues = valueIssues(outcome.issues);
    const why = `a job of ${queue}: ${issuesText(issues)}`;
    const hint = /\bdate\b.*\bstring\b/i.test(why) ? DATE_HINT : '';
    throw new HoldfastError('invalid-value', why + hint, { issues });
  });
}

const DATE_HINT =
  '. The schema checks JSON, where a Date is a string: use z.coerce.date() or the like';

const SCHEMA_HINT = ', or give the queue a schema that accepts its JSON';

const AS_GIVEN =
  'are stored as they were given, without the defaults of their schema and with the fields that ' +
  'it strips, since it does not accept the JSON of its output. Move its transforms to the handler';

/**
 * Passes the text to store to `use`. Each run applies the schema to that text, and must get what
 * the schema returns now. The output itself may not do, since a transform would be applied twice.
 */
export function withStoredText(
  queue: string,
  schema: DataSchema,
  value: unknown,
  use: (text: string) => unknown,
  warn: (text: string) => void,
): unknown {
  const given = textOf(queue, value, schema !== undefined);
  if (schema === undefined) return use(withinLimit(queue, given));
  return withOutput(queue, schema, given, (output) => {
    const wanted = quietText(output);
    const choose = ([text, ...others]: readonly (string | undefined)[]): unknown => {
      if (text === undefined && wanted !== given) warn(`the jobs of ${queue} ${AS_GIVEN}`);
      if (text === undefined || text === given) return use(withinLimit(queue, given));
      return validate(schema, text, (again) => {
        const isSame = again.issues === undefined && quietText(again.value) === wanted;
        return isSame ? use(withinLimit(queue, text)) : choose(others);
      });
    };
    if (wanted === undefined || wanted === given) return choose([]);
    return choose([quietText(reshaped(parseData(given), parseData(wanted))), wanted]);
  });
}

/** Returns the input without the fields that the output lacks, and with those that it adds. */
function reshaped(input: unknown, output: unknown): unknown {
  if (input === undefined) return output;
  if (!isObject(input) || !isObject(output) || Array.isArray(input) !== Array.isArray(output))
    return input;
  if (Array.isArray(input)) return input.map((item, i) => reshaped(item, output[i]));
  const own = (name: string): unknown => (Object.hasOwn(input, name) ? input[name] : undefined);
  return Object.fromEntries(
    Object.keys(output).map((name) => [name, reshaped(own(name), output[name])]),
  );
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

/** Returns the JSON of what a handler has returned. Throws the reason if it cannot be kept. */
export function resultText(result: unknown): string {
  if (result === undefined) return '';
  const text = JSON.stringify(result, rejectCollections) ?? jsonText(result);
  if (text.length <= JOB_LIMITS.resultChars) return text;
  const rule = `the limit is ${JOB_LIMITS.resultChars}. Store it elsewhere, and return a reference`;
  throw new RangeError(`it has ${text.length} characters as JSON: ${rule}`);
}

/** Returns undefined for a value that has no JSON. */
function quietText(value: unknown): string | undefined {
  try {
    return value === undefined ? '' : JSON.stringify(value, rejectCollections);
  } catch {
    return undefined;
  }
}

/** Their JSON is `{}`, which many schemas accept. */
function rejectCollections(name: string, value: unknown): unknown {
  if (!(value instanceof Map || value instanceof Set)) return value;
  throw new TypeError(
    `${name === '' ? 'it' : `'${name}'`} is a Map or Set: use an object or array`,
  );
}

/** Without a schema, nothing would notice that JSON has changed a value, so such values fail. */
function textOf(queue: string, value: unknown, hasSchema: boolean): string {
  try {
    if (value === undefined) return '';
    if (hasSchema) return JSON.stringify(value, rejectCollections) ?? jsonText(value);
    if (ArrayBuffer.isView(value)) throw new TypeError('it is binary data: use base64 text');
    return jsonText(value);
  } catch (cause) {
    const hint = isAboutInstance(cause) ? SCHEMA_HINT : '';
    const text = `the data of a job of ${queue} is not JSON: ${messageOf(cause)}${hint}`;
    throw new HoldfastError('invalid-value', text, { cause });
  }
}

function withinLimit(queue: string, text: string): string {
  if (text.length <= JOB_LIMITS.dataChars) return text;
  const rule = `the limit is ${JOB_LIMITS.dataChars}. Store it elsewhere, and pass a reference`;
  const why = `the data of a job of ${queue} has ${text.length} characters as JSON: ${rule}`;
  throw new HoldfastError('too-large', why);
}

function parseData(text: string): unknown {
  return text === '' ? undefined : JSON.parse(text);
}

/** Another client may have stored text that is not JSON, which must not hide the other jobs. */
export function shownData(text: string): unknown {
  try {
    return parseData(text);
  } catch {
    return text;
  }
}

export function foundJob({ isUnplanned, result, ...job }: StoredJob): FoundJob {
  const { rule, data, due } = job;
  const found = { ...job, data: shownData(data), ...(result && { result: shownData(result) }) };
  try {
    return isUnplanned && rule ? { ...found, due: nextRun(rule.cron, rule.timeZone, due) } : found;
  } catch {
    // This process does not know the time zone.
    return found;
  }
}
