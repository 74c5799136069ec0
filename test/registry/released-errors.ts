/** Errors as release 0.3.0 words them, with the fields that they stand for. */
import type { ErrorCode, ErrorFields } from '../../src/base/index.ts';

type Released = readonly [code: ErrorCode, message: string, fields: ErrorFields];

/** An error about the limit that its message names, whose value is 7. */
function limited(code: ErrorCode, limit: string, message: string): Released {
  return [code, message.replace('%', limit), { limit, limitValue: 7 }];
}

const TOO_LARGE: Record<string, readonly string[]> = {
  maxKeyBytes: [
    'key or bound of 9 bytes: the limit is 7 (%)',
    'a grant of names above 7 bytes (%)',
  ],
  maxValueBytes: [
    'value of 9 bytes: the limit is 7 (%)',
    'machine "m-1": events of 9 bytes: the limit is 7 (%)',
  ],
  maxCommandBytes: [
    'command of 9 bytes: the limit is 7 (%)',
    'command of 9 bytes: the limit is 7 (%), and maxValueBytes for one value',
  ],
  maxTxnOps: [
    'transaction of 9 compares and operations: the limit is 7 (%)',
    'machine "m": a command changes 9 keys: the limit is 7 (%)',
    'machine "m": a command sets and cancels at most 7 timers (%)',
  ],
  maxTxnReadBytes: [
    'transaction that reads 9 bytes: the limit is 7 (%)',
    'machine "m": a command writes keys and values of 9 bytes: the limit is 7 (%)',
  ],
  maxTxnDepth: ['transactions nested 9 deep: the limit is 7 (%)'],
  maxTxnScanned: ['transaction whose ranges visit more than 7 keys (%)'],
  maxTxnDeletes: ['transaction that deletes more than 7 keys by ranges (%)'],
  maxMachineResultBytes: ['result of 9 bytes from machine "m": the limit is 7 (%)'],
  maxSessionEdges: ['9 notices to acknowledge: the limit is 7 (%)'],
  maxMapEntries: ['map "a" has 7 entries (%)'],
  maxFrameBytes: ['the answer is over 7 bytes (%): ask for less at once'],
};

const WAIT = 'the limit (%): wait until some have ended';
const END_SOME = 'the limit (%): end some, or use another node';
const OVERLOADED: Record<string, string> = {
  maxSessions: '7 sessions are open (%)',
  maxMachineTimers: 'machine "m": the machine has 7 timers (%)',
  maxTableRecords: 'table "t" has 9 entries and edges: the limit is 7 (%)',
  maxSessionEdges: 'session 3 has 9 edges and unacknowledged notices: the limit is 7 (%)',
  maxWindow: 'sequence 9 is more than 7 (%) above 1, the last acknowledged',
  maxWindowBytes: 'unacknowledged answers of the session exceed 7 bytes (%)',
  maxPendingReads: '% (7) are pending here',
  maxBackups: '7 backups are being taken from this node (%): wait',
  maxRequestsInFlight: `this client has 7 requests in flight, ${WAIT}`,
  maxWatchBytesPerClient: `this client has watches of keys of 7 bytes together, ${WAIT}`,
  maxClients: 'this node has 7 clients, the limit (%): use another node',
  maxClientsPerAddress: 'this node has 7 clients from ::1, the limit (%): close some, or share one',
  maxWatchesPerUser: `user "u 5" has 7 watches at this node, ${END_SOME}`,
  maxWatchBytesPerUser: `user "u 5" has watches of keys of 7 bytes, ${END_SOME}`,
};

const WHOLE = 'must be a whole number of ms from';
const GONE = 'it expired, was closed, or never was';

export const RELEASED: readonly Released[] = [
  ...Object.entries(TOO_LARGE).flatMap(([limit, messages]) =>
    messages.map((message) => limited('too-large', limit, message)),
  ),
  ...Object.entries(OVERLOADED).map(([limit, message]) => limited('overloaded', limit, message)),
  limited('state-full', 'maxMachineBytes', 'machine "m" would take 9 bytes: the limit is 7 (%)'),
  limited('invalid-argument', 'maxTtlMs', `ttl ${WHOLE} 0 (never expires) to 7 (%), not 9`),
  limited('invalid-argument', 'maxLockDelayMs', `lock-delay ${WHOLE} 0 to 7 (%), not 9`),
  limited(
    'invalid-argument',
    'minSessionTtlMs',
    `session ttl ${WHOLE} 7 (%) to 8 (maxTtlMs), not 1`,
  ),
  limited(
    'invalid-argument',
    'maxTtlMs',
    `session ttl ${WHOLE} 2 (minSessionTtlMs) to 7 (%), not 9`,
  ),
  limited(
    'overrun',
    'maxBackupGrowthBytes',
    'the registry changed by 9 bytes before the backup was read, more than 7 (%): ' +
      'read faster, or from a quieter node',
  ),
  [
    'overloaded',
    'user "u" has made 7 writes a second, the limit (writesPerSecond): try again in 20 ms',
    { limit: 'writesPerSecond', limitValue: 7, retryAfterMs: 20 },
  ],
  ['state-full', 'there is no room for more: the state takes 9 MiB', { limit: 'maxStateBytes' }],
  ['locked', '"a" is locked by session 3 with token 4', { holder: 3 }],
  ['locked', '"a" is locked (shared) by session 3 with token 4', { holder: 3 }],
  ['locked', '"a" is locked (shared) by session 3 with token 4 and 1 more', {}],
  ['session-expired', `session 3 is not open: ${GONE}`, { session: 3 }],
  ['session-expired', "session 3 is over, and its place in a lock's queue", { session: 3 }],
  ['session-expired', `no session has lease 3: ${GONE}`, {}],
  ['invalid-argument', 'key "a" is changed twice in one transaction', { reason: 'duplicate-key' }],
  [
    'invalid-command',
    'the query cannot be read: no query has the number 99',
    { reason: 'unknown-query' },
  ],
  ['denied', 'a client that has not logged in may not read "a": log in', { reason: 'anonymous' }],
  [
    'wrong-certificate',
    'your certificate is not trusted (CERT_HAS_EXPIRED): this port wants one',
    { reason: 'certificate-expired' },
  ],
];
