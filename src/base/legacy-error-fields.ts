/**
 * Derives the fields of an error from its message. Clusters below level 4 and the rejection of a
 * hello send no fields. No other module parses Holdfast's error messages.
 *
 * The texts here are those of released versions, so they never change. Each pattern has to match
 * the whole message of an error with its code. A quoted key may contain any of these texts, but the
 * message then has other words before and after it.
 */
import type { ErrorFields } from './error-fields.ts';
import type { ErrorCode } from './errors.ts';

const LIMIT = '{limitValue} ({limit})';
const THE_LIMIT = `the limit is ${LIMIT}`;
const THE_QUOTA = 'and their quota is {limitValue}: delete some, {words} `holdfast quota set`';
const EXPIRED: ErrorFields = { reason: 'certificate-expired' };

type Template = string | readonly [text: string, fields: ErrorFields];

const TEMPLATES: Readonly<Partial<Record<ErrorCode, readonly Template[]>>> = {
  'too-large': [
    `{words} {n} bytes: ${THE_LIMIT}`,
    `command of {n} bytes: ${THE_LIMIT}, and maxValueBytes for one value`,
    `result of {n} bytes from machine "{any}": ${THE_LIMIT}`,
    `a command changes {n} keys: ${THE_LIMIT}`,
    `{n} notices to acknowledge: ${THE_LIMIT}`,
    `transactions nested {n} deep: ${THE_LIMIT}`,
    `transaction of {n} compares and {words}: ${THE_LIMIT}`,
    `transaction of at least {n} compares and {words}: ${THE_LIMIT}`,
    'transaction whose ranges visit more than {limitValue} keys ({limit})',
    'transaction that deletes more than {limitValue} keys by ranges ({limit})',
    'a command sets and cancels at most {limitValue} timers ({limit})',
    'a grant of names above {limitValue} bytes ({limit})',
    'map "{any}" has {limitValue} entries ({limit})',
    'the answer is over {limitValue} bytes ({limit}): ask for less at once',
  ],
  overloaded: [
    '{limitValue} sessions are open ({limit})',
    'the machine has {limitValue} timers ({limit})',
    `table "{any}" has {n} entries and edges: ${THE_LIMIT}`,
    `session {n} has {n} edges and unacknowledged notices: ${THE_LIMIT}`,
    `sequence {n} is more than ${LIMIT} above {n}, the last acknowledged`,
    'unacknowledged answers of the session exceed {limitValue} bytes ({limit})',
    '{limit} ({limitValue}) are pending here',
    '{limitValue} backups are being taken from this node ({limit}): wait',
    'this client has {limitValue} {words}, the limit ({limit}): wait until some have ended',
    'this client has {words} {limitValue} {words}, the limit ({limit}): wait until some have ended',
    'this node has {limitValue} clients, the limit ({limit}): use another node',
    'this node has {limitValue} clients from {any}, the limit ({limit}): close some, or share one',
    'user {any} {limitValue} {words}, the limit ({limit}): end some, or use another node',
    'user {any} made {limitValue} {words}, the limit ({limit}): try again in {retryAfterMs} ms',
    [
      'user "{any}" has {n} sessions, and may have {limitValue}: {any}',
      { limit: 'sessionsOfUser' },
    ],
  ],
  'state-full': [
    `machine "{any}" would take {n} bytes: ${THE_LIMIT}`,
    ['there is no room for more: {any}', { limit: 'maxStateBytes' }],
    [`keys that begin with "{any}" would be {n}, ${THE_QUOTA}`, { limit: 'quotaKeys' }],
    [`keys that begin with "{any}" would take {n} bytes, ${THE_QUOTA}`, { limit: 'quotaBytes' }],
  ],
  overrun: [`the registry changed by {n} {words}, more than ${LIMIT}: read faster, {words}`],
  'invalid-argument': [
    `ttl must be a whole number of ms from 0 (never expires) to ${LIMIT}, not {ttl}`,
    `lock-delay must be a whole number of ms from 0 to ${LIMIT}, not {ttl}`,
    `session ttl must be a whole number of ms from {min} (minSessionTtlMs) to ${LIMIT}, not {ttl}`,
    ['key "{any}" is changed twice in one transaction', { reason: 'duplicate-key' }],
  ],
  'invalid-command': [
    ['the query cannot be read: no query has the number {n}', { reason: 'unknown-query' }],
  ],
  locked: [
    '"{any}" is locked by session {holder} with token {n}',
    '"{any}" is locked ({words}) by session {holder} with token {n}',
  ],
  'session-expired': ['session {session} is not open{any}', 'session {session} is over, {any}'],
  denied: [['a client that has not logged in {any}', { reason: 'anonymous' }]],
  'wrong-certificate': [
    ['its certificate is not trusted: certificate has expired, {any}', EXPIRED],
    ['your certificate is not trusted (CERT_HAS_EXPIRED): {any}', EXPIRED],
  ],
};

/**
 * The pattern for each `{placeholder}` in a template. Any other placeholder matches a number, which
 * is captured under its name.
 */
const PLACEHOLDERS: Readonly<Record<string, string>> = {
  any: '.*',
  words: '[a-z ]+',
  n: '\\d+',
  limit: '(?<limit>\\w+)',
  ttl: '(?<ttl>[-+.\\w]+)',
};
/**
 * Matches the optional prefix that the registry adds to the message of an error that a state
 * machine did not catch.
 */
const MACHINE_PREFIX = '(?:machine "[\\w.-]+": )?';

function patternOf(template: string): RegExp {
  const source = template
    .replaceAll(/[()]/g, '\\$&')
    .replaceAll(/\{(\w+)\}/g, (_, name: string) => PLACEHOLDERS[name] ?? `(?<${name}>\\d+)`);
  return new RegExp(`^${MACHINE_PREFIX}${source}$`, 's');
}

const patterns = new Map<string, readonly (readonly [RegExp, ErrorFields])[]>(
  Object.entries(TEMPLATES).map(([code, templates]) => [
    code,
    templates.map((one) =>
      typeof one === 'string' ? [patternOf(one), {}] : [patternOf(one[0]), one[1]],
    ),
  ]),
);

/** An error as a node sends it. */
interface SentError {
  readonly code: string;
  readonly message: string;
  readonly fields?: ErrorFields | undefined;
}

/**
 * Returns the fields that came with an error, even if empty. Otherwise parses them from its
 * message.
 */
export function fieldsOf({ code, message, fields }: SentError): ErrorFields {
  if (fields !== undefined) return fields;
  for (const [pattern, fixed] of patterns.get(code) ?? []) {
    const match = pattern.exec(message);
    if (match !== null) return { ...fixed, ...captured(match.groups ?? {}) };
  }
  return {};
}

function captured({ limit, min, ttl, ...numbers }: Record<string, string>): ErrorFields {
  // The message about a session's TTL names both limits. Report the minimum if the TTL is below it.
  if (Number(ttl) < Number(min)) return { limit: 'minSessionTtlMs', limitValue: Number(min) };
  const fields = Object.fromEntries(Object.entries(numbers).map(([name, n]) => [name, Number(n)]));
  return limit === undefined ? fields : { ...fields, limit };
}
