/** Validation of names, addresses and ranges that users type. The error names the broken rule. */
import { isIP } from 'node:net';
import { z } from 'zod';
import { HoldfastError, oneLine, unknownOptions, unreachable } from '../base/index.ts';
import { hostOf } from '../wire/index.ts';
import {
  MAX_ADDRESS_BYTES,
  MAX_DIAGNOSTIC_MS,
  MAX_LOGIN_NAME_CHARS,
  MAX_NODE_ID_BYTES,
  MAX_WATCH_BOUND_BYTES,
} from './limits.ts';
import type { Request } from './requests.ts';

/** The schema of a node id, wherever a user gives one: in options, member changes and commands. */
export const nodeIdSchema: z.ZodType<string> = z
  .string()
  .max(MAX_NODE_ID_BYTES, `a node id must have at most ${MAX_NODE_ID_BYTES} characters`)
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9._-]*$/,
    'a node id must consist of letters, digits, ".", "_" and "-", and begin with a letter or digit',
  );

/** The address of a node: `host:port`, with an IPv6 host in brackets. */
export const addressSchema: z.ZodType<string> = z
  .string()
  .max(MAX_ADDRESS_BYTES, `an address must have at most ${MAX_ADDRESS_BYTES} characters`)
  .refine((address) => hostOf(address) !== undefined, {
    error: ({ input }) =>
      String(input).includes('@')
        ? 'an address must be host:port, without a user or password: these have options of ' +
          'their own'
        : 'an address must be host:port with a port up to 65535, like 10.0.0.1:7400 or ' +
          `[::1]:7400, not '${oneLine(String(input), 100)}'`,
  });

/** The name that the other side's certificate must have. Only host names work here. */
export const serverNameSchema: z.ZodType<string> = z
  .string()
  .refine(
    (name) => isIP(name) === 0,
    'serverName must be a host name, not an IP address; omit it to check the dialed address',
  );

/** Reads a setting that is on or off; undefined if the text means neither. */
export function parseSwitch(typed: string): boolean | undefined {
  if (/^(?:true|yes|on|1)$/i.test(typed)) return true;
  return /^(?:false|no|off|0)$/i.test(typed) ? false : undefined;
}

const changeSchema = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('add'),
    id: nodeIdSchema,
    address: addressSchema,
    promote: z.boolean(),
  }),
  z.object({ type: z.enum(['promote', 'demote', 'remove']), id: nodeIdSchema }),
  z.object({ type: z.literal('raiseLevel') }),
]);

const transferTargetSchema = z.union([z.literal(''), nodeIdSchema]);

const BOUND_RULE = `is too long for any key: use at most ${MAX_WATCH_BOUND_BYTES} bytes`;

const watchSchema = z
  .object({
    start: z.string().max(MAX_WATCH_BOUND_BYTES, `the start key of a watch ${BOUND_RULE}`),
    end: z.string().max(MAX_WATCH_BOUND_BYTES, `the end key of a watch ${BOUND_RULE}`).optional(),
    from: z
      .number()
      .int('from must be a revision, a whole number')
      .min(0, 'from must be 0 or a revision'),
  })
  .refine(
    ({ start, end }) => end === undefined || end > start,
    'the end of a watch range must be after its start',
  );

const lockNameSchema = z
  .string()
  .min(1, 'the name of a lock must not be empty')
  .max(MAX_WATCH_BOUND_BYTES, `the name of a lock ${BOUND_RULE}`);

const diagnosticSchema = z.looseObject({
  durationMs: z
    .number()
    .max(MAX_DIAGNOSTIC_MS, `collecting diagnostics may take at most ${MAX_DIAGNOSTIC_MS / 1000} s`)
    .optional(),
});

const NONCE_RULE = 'a nonce must have 16 to 64 bytes';

const loginSchema = z.looseObject({
  name: z
    .string()
    .max(
      MAX_LOGIN_NAME_CHARS,
      `the name of a user must have at most ${MAX_LOGIN_NAME_CHARS} characters`,
    )
    .optional(),
  nonce: z
    .custom<Uint8Array>()
    .refine((nonce) => nonce.length >= 16 && nonce.length <= 64, NONCE_RULE)
    .optional(),
});

/**
 * Validates the names, addresses and ranges in a request, and returns an error if one is invalid.
 * Request types without such fields pass: the codec checks their fields, and the registry their
 * payload.
 */
export function checkRequest(request: Request): HoldfastError | undefined {
  switch (request.type) {
    case 'member':
      return rejection(changeSchema.safeParse(request.change));
    case 'transfer':
      return rejection(transferTargetSchema.safeParse(request.to));
    case 'watch':
      return rejection(watchSchema.safeParse(request));
    case 'awaitGrant':
      return rejection(lockNameSchema.safeParse(request.name));
    case 'examine':
      return rejection(diagnosticSchema.safeParse(request.diagnostic));
    case 'login':
      return rejection(loginSchema.safeParse(request.step));
    case 'propose':
    case 'query':
    case 'leaderQuery':
    case 'cancel':
    case 'watchCredit':
    case 'watchProgress':
    case 'status':
    case 'maintain':
    case 'backup':
      return undefined;
    default:
      return unreachable(request);
  }
}

function rejection(result: z.ZodSafeParseResult<unknown>): HoldfastError | undefined {
  if (result.success) return undefined;
  return new HoldfastError('invalid-argument', describeIssues(result.error));
}

/**
 * Returns the schema of an object with these options and no others. Its error names a misspelt
 * option.
 */
export function optionsSchema<Shape extends z.ZodRawShape>(
  shape: Shape,
): z.ZodObject<Shape, z.core.$strict> {
  return z.strictObject(shape, {
    error: (issue) => {
      if (issue.code !== 'unrecognized_keys') return 'an object of options is expected';
      return unknownOptions(issue.keys, Object.keys(shape));
    },
  });
}

/** Formats all validation issues as one line, each with the path of its option. */
export function describeIssues(error: z.ZodError): string {
  return error.issues
    .map((issue) =>
      issue.path.length === 0 ? issue.message : `${issue.path.join('.')}: ${issue.message}`,
    )
    .join('; ');
}
