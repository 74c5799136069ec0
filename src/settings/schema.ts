/**
 * Validates the settings of `serve` and of services. Values arrive as text from every source, so
 * each setting has the same rule everywhere.
 */
import { z } from 'zod';
import {
  LOG_LEVELS,
  mapSettings,
  messageOf,
  parseDiscover,
  type NumberRange,
  type Setting,
} from '../base/index.ts';
import { discoveryOf } from '../client/link/discovery.ts';
import { parseDuration } from '../client/values/arguments.ts';
import {
  addressSchema,
  ETCD_VERSION,
  ETCD_VERSION_FORM,
  nodeIdSchema,
  parseSwitch,
} from '../protocol/index.ts';
import { STORE_KINDS } from '../log-store/data-directory.ts';
import type { NodeSettings } from '../node/index.ts';
import type { RegistryLimits } from '../registry/index.ts';
import type { ServiceLimits } from '../server/index.ts';
import { ambiguousNumberError } from './ambiguous-number.ts';
import { GROUP_TABLES } from './setting-tables.ts';
import { FLAGS, type Flag, type FlagValues, type RuleValues } from './table.ts';

const text = z.string('it must be a single value, not a mapping');

const yesOrNo = text.transform((typed, context) => {
  const isOn = parseSwitch(typed);
  if (isOn === undefined) {
    context.addIssue(`it must be true or false, not '${typed}'`);
  }
  return isOn === true;
});

/** Normalizes where HTTP listens: `on`, `off`, `host:port` or `http://host:port`. */
function httpBinding(typed: string): string {
  const isOn = parseSwitch(typed);
  if (isOn !== undefined) return isOn ? 'on' : 'off';
  return typed.replaceAll(/^https:\/\/|\/$/g, '');
}

function isAddress(typed: string): boolean {
  return addressSchema.safeParse(typed).success;
}

function oneOf<const Values extends readonly string[]>(values: Values): z.ZodType<Values[number]> {
  const list = `${values.slice(0, -1).join(', ')} or ${values.at(-1)}`;
  return z.enum(values, { error: ({ input }) => `it must be ${list}, not '${String(input)}'` });
}

const addresses = z.record(nodeIdSchema, addressSchema);

const discover = text.superRefine((typed, context) => {
  try {
    discoveryOf(parseDiscover(typed));
  } catch (error) {
    const rule = 'it must be dns:NAME:PORT, srv:NAME or host:port,...';
    context.addIssue(`${rule} (${messageOf(error)})`);
  }
});

const handOver = text.superRefine((typed, context) => {
  try {
    if (typed !== '0') parseDuration(typed);
  } catch {
    context.addIssue(`it must be 0 or a duration such as 20s, not '${typed}'`);
  }
});

const http = text
  .transform(httpBinding)
  .refine(
    (binding) => /^o(?:n|ff)$/.test(binding) || isAddress(binding.replace(/^http:\/\//, '')),
    {
      error: ({ input }) =>
        `it must be host:port, http://host:port, on or off, not '${String(input)}'`,
    },
  );

const etcdVersion = text.refine((version) => ETCD_VERSION_FORM.test(version), {
  error: ({ input }) => `it must be a version such as ${ETCD_VERSION}, not '${String(input)}'`,
});

const RULES: { readonly [Name in keyof RuleValues]: z.ZodType<RuleValues[Name]> } = {
  text: text.optional(),
  yesOrNo: yesOrNo.optional(),
  nodeId: nodeIdSchema.optional(),
  address: addressSchema.optional(),
  addresses: addresses.optional(),
  discover: discover.optional(),
  voters: oneOf(['1', '3', '5', '7']).transform(Number).optional(),
  handOver: handOver.optional(),
  store: oneOf(STORE_KINDS),
  http: http.optional(),
  etcdVersion: etcdVersion.default(ETCD_VERSION),
  logLevel: oneOf(LOG_LEVELS).optional(),
};

export function ruleOf({ rule, default: value }: Flag): z.ZodType {
  const schema: z.ZodType = typeof rule === 'string' ? RULES[rule] : oneOf(rule).optional();
  return value === undefined ? schema : schema.default(value);
}

type ClientLimits = Omit<ServiceLimits, 'maxCommandBytes'>;
type Optional<Values> = { readonly [Name in keyof Values]?: Values[Name] | undefined };

/** Each setting with its value, as `serve` uses it. */
export type ConfigValues = FlagValues & Optional<NodeSettings & RegistryLimits & ClientLimits>;

function numberIn(range: NumberRange): z.ZodType {
  return text.transform((typed, context) => {
    // Treat blank text as invalid: `Number` would read it as 0.
    const value = typed.trim() === '' ? Number.NaN : Number(typed);
    if (!range.includes(value)) {
      context.addIssue(`it must be ${range.text}, without a unit, not '${typed}'`);
    }
    const problem = ambiguousNumberError(typed);
    if (problem !== undefined) context.addIssue(problem);
    return value;
  });
}

function rulesOf(table: Readonly<Record<string, Setting>>): Record<string, z.ZodType> {
  return mapSettings(table, ({ range }) =>
    (range === undefined ? yesOrNo : numberIn(range)).optional(),
  );
}

/** Builds the schema of all settings. A service needs only `ruleOf`, so an import does not. */
export function configSchema(): z.ZodType<ConfigValues> {
  const shape = mapSettings<string, Flag, z.ZodType>(FLAGS, ruleOf);
  for (const table of Object.values(GROUP_TABLES)) Object.assign(shape, rulesOf(table));
  // The cast is safe because the shape and `ConfigValues` are derived from the same tables.
  return z.object(shape) as z.ZodType as z.ZodType<ConfigValues>;
}
