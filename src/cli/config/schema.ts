/**
 * The rules for all settings of `serve`. Values arrive as text, whichever source they come from, so
 * that each has the same rule everywhere. Loading this file loads the node.
 */
import { z } from 'zod';
import {
  DEFAULT_SERVICE_LIMITS,
  defaultLimits,
  defaultSettings,
  type LogLevel,
  type NodeSettings,
  type RegistryLimits,
  type ServiceLimits,
} from '../../index.ts';
import { LOG_LEVELS, messageOf } from '../../base/index.ts';
import { discoveryOf } from '../../client/link/discovery.ts';
import { parseDuration } from '../../client/values/arguments.ts';
import {
  addressSchema,
  ETCD_VERSION,
  ETCD_VERSION_FORM,
  nodeIdSchema,
} from '../../protocol/index.ts';
import { doubtAboutNumber } from '../node-settings.ts';
import { parseDiscover } from '../peers.ts';
import { STORE_KINDS, type StoreKind } from '../store-choice.ts';
import type { FlagName } from './flags.ts';

const text = z.string('it must be a single value, not a table');

const ON: ReadonlySet<string> = new Set(['true', 'yes', 'on', '1']);
const OFF: ReadonlySet<string> = new Set(['false', 'no', 'off', '0']);

const yesOrNo = text.transform((typed, context) => {
  const lower = typed.toLowerCase();
  if (!ON.has(lower) && !OFF.has(lower)) {
    context.addIssue(`it must be true or false, not '${typed}'`);
  }
  return ON.has(lower);
});

/** The place of HTTP in one form: `on`, `off`, `host:port` or `http://host:port`. */
function httpPlace(typed: string): string {
  const lower = typed.toLowerCase();
  if (ON.has(lower)) return 'on';
  return OFF.has(lower) ? 'off' : typed.replaceAll(/^https:\/\/|\/$/g, '');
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

/** A time has a zone, so that it means the same in every replica. A day begins in UTC. */
const DATE = z.union([z.iso.date(), z.iso.datetime({ offset: true })]);

const create = text.transform((typed, context) => {
  const lower = typed.toLowerCase();
  if (ON.has(lower) || OFF.has(lower)) return ON.has(lower);
  const withSeconds = typed.replace(/(T\d\d:\d\d)(?=[Z+-])/, '$1:00');
  if (DATE.safeParse(withSeconds).success) return new Date(withSeconds).toISOString();
  const date = 'a date such as 2030-01-31 or 2030-01-31T18:00Z';
  context.addIssue(`it must be true, false, or ${date}, not '${typed}'`);
  return z.NEVER;
});

const handOver = text.superRefine((typed, context) => {
  try {
    if (typed !== '0') parseDuration(typed);
  } catch {
    context.addIssue(`it must be 0 or a duration such as 20s, not '${typed}'`);
  }
});

const ofFlags = {
  id: nodeIdSchema.optional(),
  listen: addressSchema.optional(),
  peers: addresses.optional(),
  join: yesOrNo.optional(),
  discover: discover.optional(),
  create: create.optional(),
  voters: oneOf(['1', '3', '5', '7']).transform(Number).optional(),
  zone: text.optional(),
  'hand-over': handOver.optional(),
  restore: text.optional(),
  store: oneOf(STORE_KINDS),
  data: text.optional(),
  cluster: text.default('holdfast'),
  advertise: addressSchema.optional(),
  route: addresses.optional(),
  machines: text.optional(),
  'hold-level': yesOrNo.default(false),
  'skip-entry': text.optional(),
  'tls-ca': text.optional(),
  'tls-cert': text.optional(),
  'tls-key': text.optional(),
  'tls-server-name': text.optional(),
  'peer-certificates': oneOf(['id', 'address', 'any']).optional(),
  'client-certificates': oneOf(['required', 'optional']).optional(),
  'admin-file': text.optional(),
  token: text.optional(),
  'token-file': text.optional(),
  http: text
    .transform(httpPlace)
    .refine((place) => /^o(?:n|ff)$/.test(place) || isAddress(place.replace(/^http:\/\//, '')), {
      error: ({ input }) =>
        `it must be host:port, http://host:port, on or off, not '${String(input)}'`,
    })
    .default('on'),
  'http-page': yesOrNo.default(true),
  etcd: yesOrNo.default(true),
  'etcd-version': text
    .refine((version) => ETCD_VERSION_FORM.test(version), {
      error: ({ input }) => `it must be a version such as ${ETCD_VERSION}, not '${String(input)}'`,
    })
    .default(ETCD_VERSION),
  audit: text.optional(),
  'log-format': oneOf(['text', 'json']).default('text'),
  'log-level': oneOf(LOG_LEVELS).default('info'),
  verbose: yesOrNo.optional(),
} satisfies Record<FlagName, z.ZodType>;

/** Each setting with its value, as `serve` uses it. */
export interface ConfigValues extends NumberValues {
  /** Only a replica lacks these two. */
  readonly id?: string | undefined;
  readonly listen?: string | undefined;
  readonly peers?: Readonly<Record<string, string>> | undefined;
  readonly join?: boolean | undefined;
  readonly discover?: string | undefined;
  /** A text is a date in ISO 8601. */
  readonly create?: boolean | string | undefined;
  readonly voters?: number | undefined;
  readonly zone?: string | undefined;
  readonly 'hand-over'?: string | undefined;
  readonly restore?: string | undefined;
  readonly store: StoreKind;
  readonly data?: string | undefined;
  readonly cluster: string;
  readonly advertise?: string | undefined;
  readonly route?: Readonly<Record<string, string>> | undefined;
  readonly machines?: string | undefined;
  readonly 'hold-level': boolean;
  readonly 'skip-entry'?: string | undefined;
  readonly 'tls-ca'?: string | undefined;
  readonly 'tls-cert'?: string | undefined;
  readonly 'tls-key'?: string | undefined;
  readonly 'tls-server-name'?: string | undefined;
  readonly 'peer-certificates'?: 'id' | 'address' | 'any' | undefined;
  readonly 'client-certificates'?: 'required' | 'optional' | undefined;
  readonly 'admin-file'?: string | undefined;
  readonly token?: string | undefined;
  readonly 'token-file'?: string | undefined;
  readonly http: string;
  readonly 'http-page': boolean;
  readonly etcd: boolean;
  readonly 'etcd-version': string;
  readonly audit?: string | undefined;
  readonly 'log-format': 'text' | 'json';
  readonly 'log-level': LogLevel;
  readonly verbose?: boolean | undefined;
}

type ClientLimits = Omit<ServiceLimits, 'maxCommandBytes'>;
type Numbers<Defaults> = { readonly [Name in keyof Defaults]?: Defaults[Name] | undefined };
interface NumberValues
  extends Numbers<NodeSettings>, Numbers<RegistryLimits>, Numbers<ClientLimits> {}

type NumberRules<Defaults> = {
  [Name in keyof Defaults]-?: z.ZodType<Defaults[Name] | undefined>;
};

/** Rules for numbers, and for the switches among them, by their defaults. */
function numbersLike<Defaults extends object>(
  defaults: Defaults,
  least: 0 | 1,
): NumberRules<Defaults> {
  const shape: Record<string, z.ZodType> = {};
  for (const [name, initial] of Object.entries(defaults)) {
    const rule = typeof initial === 'boolean' ? yesOrNo : numberFrom(least, initial === Infinity);
    shape[name] = rule.optional();
  }
  return shape as NumberRules<Defaults>;
}

function numberFrom(least: 0 | 1, mayBeInfinite: boolean): z.ZodType {
  const rule = least === 0 ? 'a number above 0' : 'a whole number of at least 1';
  return text.transform((typed, context) => {
    const value = Number(typed);
    const isRight = least === 0 ? value > 0 : value >= 1 && Number.isSafeInteger(value);
    if (!isRight || (value === Infinity && !mayBeInfinite)) {
      context.addIssue(`it must be ${rule}, without a unit, not '${typed}'`);
    }
    const doubt = doubtAboutNumber(typed);
    if (doubt !== undefined) context.addIssue(doubt);
    return value;
  });
}

// `maxCommandBytes` is a setting of the node, and the limit for its clients follows from it.
const { maxCommandBytes: _, ...serviceDefaults } = DEFAULT_SERVICE_LIMITS;

const ofNode = numbersLike<NodeSettings>(defaultSettings, 0);
const ofCluster = numbersLike<RegistryLimits>(defaultLimits, 1);
const ofClients = numbersLike<ClientLimits>(serviceDefaults, 0);

const shape = { ...ofFlags, ...ofNode, ...ofCluster, ...ofClients };
export const configSchema: z.ZodType<ConfigValues> = z.object(shape);

/** The names of all settings, as flags, `--set` and files write them. */
export const SETTING_NAMES: readonly string[] = Object.keys(shape);

/** The settings that are options of their own in the API. */
export const GROUPS: Readonly<Record<'settings' | 'limits' | 'serviceLimits', readonly string[]>> =
  {
    settings: Object.keys(ofNode),
    limits: Object.keys(ofCluster),
    serviceLimits: Object.keys(ofClients),
  };
