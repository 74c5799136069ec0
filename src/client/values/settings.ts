/** Checks the options of clients and registries, and fills in defaults. */
import { z } from 'zod';
import { HoldfastError, isBytes } from '../../base/index.ts';
import {
  addressSchema,
  describeIssues,
  MAX_LOGIN_NAME_CHARS,
  optionsSchema,
  plainRules,
  serverNameSchema,
} from '../../protocol/index.ts';
import { loadTls, secretTls } from '../../wire/index.ts';
import { parseDuration } from './arguments.ts';
import type { OwnNode } from '../link/own-endpoint.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { readTtl } from './ttl.ts';
import type { Duration } from '../api/common.ts';
import { discoveryOf, type Discovery } from '../link/discovery.ts';
import type {
  ClientTls,
  ConnectOptions,
  Discover,
  DiscoverOptions,
  LoginOptions,
  RegistryOptions,
} from '../api/connect.ts';

export interface RegistrySettings {
  /** The client's name as operators see it; '' to use the program's name. */
  readonly name: string;
  readonly requestTimeoutMs: number;
  /** How far the default timeout may grow in a busy process. One that a program sets never does. */
  readonly maxRequestTimeoutMs: number;
  /** The TTL of keys that are put without one; 0 if such keys never expire. */
  readonly defaultTtlMs: number;
  readonly sessionTtlMs: number;
  readonly exactlyOnce: boolean;
  readonly maxInFlight: number;
}
export interface ConnectSettings {
  readonly endpoints: readonly string[];
  readonly discovery: Discovery | undefined;
  readonly clusterName: string;
  /** The id that the cluster must have; '' to accept the first cluster that has a leader. */
  readonly clusterId: string;
  /** Whether the client follows a restore of the cluster with that id. */
  readonly followsRestores?: boolean;
  /** See `ClusterPin.followsReplicas`. */
  readonly followsReplicas?: boolean;
  /** Replaces the system's environment in the registry, the link and its connections. */
  readonly environment?: ClientEnvironment;
  /** The node that the client calls in process, in place of a connection to its address. */
  readonly own?: OwnNode | undefined;
  readonly tls: ClientTls | undefined;
  readonly login: LoginOptions;
  readonly registry: RegistrySettings;
}

/** Maximum length of the client's name, which the cluster stores with each session. */
const MAX_NAME_CHARS = 255;
const BUSY_TIMEOUT_MS = 30_000;

function duration(what: string, defaultMs: number, parse = parseDuration): z.ZodType<number> {
  return z
    .unknown()
    .optional()
    .transform((value, context) => {
      if (value === undefined) return defaultMs;
      try {
        return parse(value as Duration, what);
      } catch (error) {
        if (!(error instanceof HoldfastError)) throw error;
        context.addIssue({ code: 'custom', message: error.message });
        return z.NEVER;
      }
    });
}

const registryFields = {
  name: z
    .string('name must be a string')
    .max(MAX_NAME_CHARS, `name must have at most ${MAX_NAME_CHARS} characters`)
    .default(''),
  requestTimeout: duration('requestTimeout', 5_000),
  defaultTtl: duration('defaultTtl', 0, readTtl),
  sessionTtl: duration('sessionTtl', 15_000, (ttl, what) => readTtl(ttl, what, parseDuration)),
  exactlyOnce: z.boolean('exactlyOnce must be true or false').default(true),
  maxInFlight: z
    .int('maxInFlight must be a whole number')
    .min(1, 'maxInFlight must be at least 1')
    .default(10_000),
};
const pem = z.union([z.string(), z.custom<Uint8Array>(isBytes)]).optional();

const passwordSchema = z.custom<LoginOptions['password']>(
  (password) => typeof password === 'function' || (typeof password === 'string' && password !== ''),
  'password must be a non-empty string, or a function that returns it',
);

const registrySchema = optionsSchema(registryFields);
const connectFields = {
  ...registryFields,
  endpoints: z
    .array(addressSchema, 'endpoints must be a list of host:port')
    .min(1, 'endpoints must list at least one node')
    .refine((list) => new Set(list).size === list.length, 'endpoints lists a node twice')
    .optional(),
  discover: z.unknown().optional(),
  clusterName: z.string('clusterName must be a string').default(''),
  clusterId: z.string('clusterId must be a string').default(''),
  tls: optionsSchema({ ca: pem, cert: pem, key: pem, serverName: serverNameSchema.optional() })
    .refine(
      ({ cert, key }) => (cert === undefined) === (key === undefined),
      'tls.cert and tls.key must be given together',
    )
    .optional(),
  secret: z.unknown().optional(),
  user: z
    .string('user must be a string')
    .min(1, 'user must not be empty')
    .max(MAX_LOGIN_NAME_CHARS, `user must have at most ${MAX_LOGIN_NAME_CHARS} characters`)
    .optional(),
  password: passwordSchema.optional(),
  token: z.string('token must be a string').optional(),
};
const connectSchema = optionsSchema(connectFields)
  .refine(
    ({ endpoints, discover }) => endpoints !== undefined || discover !== undefined,
    'endpoints must be a list of host:port; or give discover',
  )
  .refine(
    ({ user, password }) => (user === undefined) === (password === undefined),
    'user and password must be given together',
  )
  .refine(
    ({ user, token }) => user === undefined || token === undefined,
    'give either a token or a user with a password, not both',
  );

/** @throws HoldfastError `invalid-argument` that lists every violated rule. */
export function registrySettings(options: RegistryOptions): RegistrySettings {
  const parsed = registrySchema.safeParse(options, plainRules);
  if (!parsed.success) throw invalid('registry options', parsed.error);
  return settingsOf(parsed.data, options);
}

/** @throws HoldfastError `invalid-argument` that lists every violated rule. */
export function connectSettings(options: ConnectOptions | DiscoverOptions): ConnectSettings {
  const parsed = connectSchema.safeParse(options, plainRules);
  if (!parsed.success) throw invalid('connect options', parsed.error);
  const { endpoints = [], discover, clusterName, clusterId } = parsed.data;
  const discovery = discover === undefined ? undefined : discoveryOf(discover as Discover);
  const tls = secretTls(options) ?? options.tls;
  if (tls !== undefined) loadTls(tls);
  const registry = settingsOf(parsed.data, options);
  return {
    endpoints,
    discovery,
    clusterName,
    clusterId,
    tls,
    login: options,
    registry,
  };
}

function settingsOf(
  fields: z.infer<typeof registrySchema>,
  given: RegistryOptions,
): RegistrySettings {
  return {
    name: fields.name,
    requestTimeoutMs: fields.requestTimeout,
    maxRequestTimeoutMs:
      given.requestTimeout === undefined ? BUSY_TIMEOUT_MS : fields.requestTimeout,
    defaultTtlMs: fields.defaultTtl,
    sessionTtlMs: fields.sessionTtl,
    exactlyOnce: fields.exactlyOnce,
    maxInFlight: fields.maxInFlight,
  };
}

function invalid(what: string, error: z.ZodError): HoldfastError {
  return new HoldfastError('invalid-argument', `${what}: ${describeIssues(error)}`);
}

/**
 * Returns the TTL of a put in ms; 0 for a key that never expires, undefined for the registry's
 * default.
 */
export function ttlOf(options: {
  readonly ttl?: Duration;
  readonly persist?: boolean;
}): number | undefined {
  if (options.ttl === undefined) return options.persist === true ? 0 : undefined;
  if (options.persist === true) {
    throw new HoldfastError('invalid-argument', 'a put takes ttl or persist, not both');
  }
  return readTtl(options.ttl);
}
