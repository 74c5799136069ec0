/** What the history of the workload `registry` contains. All of it is plain JSON. */

export interface PutTerms {
  readonly ttl?: number;
  readonly persist?: boolean;
  readonly keepTtl?: boolean;
  readonly ephemeral?: boolean;
  readonly lock?: boolean;
  readonly owner?: number;
}

export interface LockTerms {
  readonly try?: boolean;
  readonly wait?: number;
  readonly metadata?: string;
  readonly mode?: 'exclusive' | 'shared';
  readonly limit?: number;
  readonly permits?: number;
  readonly lockDelay?: number;
}

export interface Selection {
  readonly revision?: number;
  readonly prefix?: string;
  readonly start?: string;
  readonly end?: string;
  readonly minModRevision?: number;
  readonly maxModRevision?: number;
  readonly minCreateRevision?: number;
  readonly maxCreateRevision?: number;
  readonly limit?: number;
  readonly keysOnly?: boolean;
  readonly after?: string;
  readonly sortBy?: 'key' | 'version' | 'createRevision' | 'modRevision' | 'value';
  readonly descending?: boolean;
}

export interface Grant {
  readonly key: string;
  readonly session: number;
  readonly token: number;
}

export type Keys = string | { readonly from: string; readonly to: string };
export type Operator = 'equals' | 'notEquals' | 'lessThan' | 'greaterThan';
type Field = 'version' | 'createRevision' | 'modRevision' | 'session';

export type Condition = Readonly<
  | { type: Field; keys: Keys; operator: Operator; operand: number }
  | { type: 'value'; keys: Keys; operator: Operator; operand: string }
  | { type: 'exists' | 'absent'; keys: Keys }
  | ({ type: 'held' } & Grant)
>;

export interface Txn {
  readonly type: 'txn';
  readonly conditions: readonly Condition[];
  readonly success: readonly Op[];
  readonly failure: readonly Op[];
}

export type Op = Readonly<
  | { type: 'put'; key: string; value: string; options: PutTerms }
  | { type: 'increment'; key: string; by: number; options: PutTerms }
  | { type: 'expire'; key: string; ttl: number }
  | { type: 'delete'; key: string }
  | { type: 'deletePrefix'; prefix: string }
  | { type: 'deleteRange'; from: string; to: string }
  | { type: 'get'; key: string; options: Selection }
  | { type: 'list'; options: Selection }
  | { type: 'count'; options: Selection }
  | Txn
>;

export interface Swap {
  readonly type: 'compareAndSwap' | 'putIfAbsent';
  readonly key: string;
  readonly expected?: string | { readonly modRevision: number } | undefined;
  readonly value: string;
  readonly options: PutTerms;
}

export type KeyCall = Readonly<
  | Exclude<Op, { type: 'deleteRange' }>
  | Swap
  | { type: 'persist' | 'removeTtl'; key: string }
  /** Appends `value`. */
  | { type: 'update'; key: string; value: string; options: PutTerms }
>;

export type LockCall = Readonly<
  /** It ends once the session is in the queue. */
  | { type: 'lock'; key: string; options: LockTerms }
  /** With `token`, it names a grant that is not the session's. */
  | { type: 'unlock'; key: string; token?: number }
  | { type: 'breakLock'; key: string; token: number }
  | { type: 'lockQueue'; key: string; options: Selection }
>;

export type SessionCall = Readonly<
  /** Puts an ephemeral key that no other call changes, so that the session's end has a revision. */
  { type: 'openSession'; key: string } | { type: 'closeSession' }
>;

/** The code with which each kind of invalid call must fail. */
export const MISTAKES = {
  longKey: 'too-large',
  longTtl: 'invalid-argument',
  longMetadata: 'too-large',
  longLockDelay: 'invalid-argument',
  longReason: 'too-large',
  longSessionTtl: 'invalid-argument',
  longKeyOfPut: 'too-large',
  longKeyOfCondition: 'too-large',
  longTtlOfExpire: 'invalid-argument',
  emptyKeyOfGet: 'invalid-key',
  manyOperations: 'too-large',
  deepNesting: 'too-large',
} as const;
export type Mistake = keyof typeof MISTAKES;

/** Its result is the code of its rejection. */
type InvalidCall = Readonly<{ type: 'invalid'; key: string; mistake: Mistake }>;

export type Call = KeyCall | LockCall | SessionCall | InvalidCall;

/** `bytes` counts keys and values. */
export interface Quota {
  readonly prefix: string;
  readonly keys: number;
  readonly bytes: number;
}

/** The `value` of a call's operation. Session 0 is the client's own, which holds nothing. */
export interface Step {
  readonly round: string;
  readonly session: number;
  readonly call: Call;
  /** The same for all steps of a round. */
  readonly quota?: Quota;
}

export interface KeyRecord {
  readonly key: string;
  readonly value: string;
  readonly version: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly session: number | undefined;
  readonly expiresAt: number | undefined;
}

export type Change = Readonly<
  | { type: 'put'; key: string; record: KeyRecord }
  | { type: 'delete'; key: string; cause: string }
  | { type: 'joined' | 'delayed'; key: string; token: number }
  | { type: 'left'; key: string; token: number; cause: string }
>;

export interface Revision {
  readonly revision: number;
  /** In ms of cluster time. */
  readonly time: number;
  readonly changes: readonly Change[];
}

/** The output of `read-changes`, which follows each call. */
export interface Observation {
  /** Those since the last observation, oldest first. */
  readonly revisions: readonly Revision[];
  /** The sessions that their client has given up, though the cluster may still have them. */
  readonly doubted: readonly number[];
  /** What calls of `lock` have resolved to since the last observation. */
  readonly grants: readonly Grant[];
}

export interface Watched {
  readonly revision: number;
  readonly change: Change;
  readonly previous: KeyRecord | undefined;
}

/** The output of `watched`, which ends a round. */
export interface WatchReport {
  readonly events: readonly Watched[];
  /** Whether the watch had caught up. */
  readonly isComplete: boolean;
}
