/**
 * Transactions in the simplest form. To find a key that is changed twice, every path through the
 * branches is listed. A transaction that is rejected halfway is undone by restoring the old keys.
 */
import { unreachable } from '../../src/base/index.ts';
import type {
  CommandHeader,
  KeyRecord,
  KeyView,
  LeaseId,
  RangeQuery,
  RegistryErrorCode,
  RegistryLimits,
  SessionId,
  TxnBranchResult,
  TxnCommand,
  TxnCompare,
  TxnOp,
  TxnOpResult,
} from '../../src/registry/index.ts';

/** The parts of the model that a transaction needs. */
export interface TxnHost {
  readonly limits: RegistryLimits;
  readonly keys: Map<string, KeyRecord>;
  readonly past: ReadonlyMap<number, ReadonlyMap<string, KeyRecord>>;
  readonly revision: number;
  readonly compactRevision: number;
  readonly time: number;
  view(key: string, keys?: ReadonlyMap<string, KeyRecord>): KeyView;
  validKey(key: string): boolean;
  isReserved(key: string): boolean;
  placeNamed(name: string): KeyRecord | undefined;
  leaseOf(session: SessionId): LeaseId;
  sessionWith(lease: LeaseId, isSession: boolean): SessionId | undefined;
  lockedToOthers(header: CommandHeader, key: string): boolean;
  write(
    header: CommandHeader,
    what: Pick<KeyRecord, 'key' | 'value' | 'session' | 'expiresAt'>,
  ): void;
  remove(key: string): void;
}

type Change = Extract<
  TxnOp,
  { type: 'put' | 'leasePut' | 'expire' | 'increment' | 'delete' | 'deleteRange' }
>;

const NONE = '0000000000000000' as LeaseId;

export class TxnRejected extends Error {
  readonly code: RegistryErrorCode;
  constructor(code: RegistryErrorCode) {
    super(code);
    this.code = code;
  }
}

function insist(condition: boolean, code: RegistryErrorCode): void {
  if (!condition) throw new TxnRejected(code);
}

/** An election checks with this compare that it still leads. */
function asksForPlace({ start, end, target, operator, operand }: TxnCompare): boolean {
  const isOneKey = end === `${start}\0`;
  return isOneKey && target === 'createRevision' && operator === 'equal' && operand !== 0;
}

export function expiryOf(
  { keys, time }: TxnHost,
  { key, ttlMs, keepTtl }: { key: string; ttlMs: number; keepTtl?: true },
): number | undefined {
  if (keepTtl && keys.has(key)) return keys.get(key)!.expiresAt;
  return ttlMs === 0 ? undefined : time + ttlMs;
}

export class TxnModel {
  readonly #host: TxnHost;
  readonly #header: CommandHeader;
  readonly #before: ReadonlyMap<string, KeyRecord>;
  /** The last `expire` of each key, in the branches that run. */
  readonly #expires = new Map<string, Extract<TxnOp, { type: 'expire' }>>();

  constructor(host: TxnHost, header: CommandHeader) {
    this.#host = host;
    this.#header = header;
    this.#before = new Map(host.keys);
  }

  /** @throws TxnRejected */
  run(txn: TxnCommand): TxnBranchResult {
    const { limits, keys } = this.#host;
    insist(depthOf(txn) <= limits.maxTxnDepth, 'too-large');
    insist(partsOf(txn) <= limits.maxTxnOps, 'too-large');
    this.#check(txn);
    for (const path of pathsOf(txn)) insist(!repeats(path), 'invalid-argument');
    this.#findExpires(txn);
    try {
      return this.#branch(txn);
    } catch (error) {
      keys.clear();
      for (const [key, record] of this.#before) keys.set(key, record);
      throw error;
    }
  }

  #findExpires({ compares, success, failure }: TxnCommand): void {
    for (const op of compares.every((compare) => this.#holds(compare)) ? success : failure) {
      if (op.type === 'txn') this.#findExpires(op);
      if (op.type === 'expire') this.#expires.set(op.key, op);
    }
  }

  #check(txn: TxnCommand): void {
    const { limits } = this.#host;
    for (const { start, end } of txn.compares) {
      insist(end === undefined || end >= start, 'invalid-argument');
    }
    for (const op of [...txn.success, ...txn.failure]) {
      if (op.type === 'txn') this.#check(op);
      else if (op.type === 'deleteRange' || op.type === 'range') {
        insist(op.end === undefined || op.end >= op.start, 'invalid-argument');
      } else if (op.type === 'get') insist(op.key !== '', 'invalid-key');
      else if (op.type !== 'machine') insist(this.#host.validKey(op.key), 'invalid-key');
      if (op.type === 'put') {
        const { ttlMs, ephemeral } = op;
        const validTtl = Number.isInteger(ttlMs) && ttlMs >= 0 && ttlMs <= limits.maxTtlMs;
        insist(validTtl && (this.#header.session !== 0 || !ephemeral), 'invalid-argument');
      }
      if (op.type === 'leasePut' || op.type === 'expire' || op.type === 'increment') {
        const { ttlMs = 0 } = op;
        const validTtl = Number.isInteger(ttlMs) && ttlMs >= 0 && ttlMs <= limits.maxTtlMs;
        insist(validTtl, 'invalid-argument');
      }
      if (op.type === 'increment') insist(Number.isSafeInteger(op.by), 'invalid-argument');
    }
  }

  #branch(txn: TxnCommand): TxnBranchResult {
    const succeeded = txn.compares.every((compare) => this.#holds(compare));
    const ops = succeeded ? txn.success : txn.failure;
    return { succeeded, results: ops.map((op) => this.#carryOut(op)) };
  }

  #holds(compare: TxnCompare): boolean {
    const found = [...this.#before.values()].filter(({ key }) => isWithin(key, compare));
    if (found.length === 0 && asksForPlace(compare)) {
      return stands(this.#host.placeNamed(compare.start)?.createRevision ?? 0, compare);
    }
    if (compare.target === 'lease') {
      const leases = found.map(({ session }) => this.#host.leaseOf(session));
      return (leases.length === 0 ? [NONE] : leases).every((lease) => {
        const difference = signed(lease) - signed(compare.operand);
        return stands(Number(difference), { ...compare, target: 'version', operand: 0 });
      });
    }
    if (compare.target === 'number') {
      const inOrder = found.toSorted((a, b) => (a.key < b.key ? -1 : 1));
      const holds = (record: KeyRecord): boolean => {
        insist(numberIn(record) !== Infinity, 'invalid-argument');
        return stands(numberIn(record), compare);
      };
      return found.length > 0 && inOrder.every(holds);
    }
    if (found.length === 0) return compare.target !== 'value' && stands(0, compare);
    return found.every((record) =>
      stands(
        compare.target === 'value'
          ? Buffer.compare(record.value, compare.operand)
          : record[compare.target],
        compare,
      ),
    );
  }

  #carryOut(op: TxnOp): TxnOpResult {
    const host = this.#host;
    switch (op.type) {
      case 'txn':
        return { type: 'txn', ...this.#branch(op) };
      case 'get':
        return { type: 'get', view: host.view(op.key) };
      case 'range':
        return this.#range(op);
      case 'deleteRange': {
        const keys = [...host.keys.keys()].filter(
          (key) => isWithin(key, op) && !host.isReserved(key),
        );
        for (const key of keys.toSorted()) this.#remove(key);
        return { type: 'deleteRange', deleted: keys.length };
      }
      case 'delete': {
        const view = host.view(op.key);
        this.#remove(op.key);
        return { type: 'delete', view };
      }
      case 'put': {
        const expiresAt = expiryOf(host, op);
        const session = op.ephemeral ? this.#header.session : (0 as KeyRecord['session']);
        return this.#put({ key: op.key, value: op.value, session, expiresAt });
      }
      case 'leasePut':
        return this.#leasePut(op);
      case 'expire': {
        const record = host.keys.get(op.key);
        insist(!host.lockedToOthers(this.#header, op.key), 'locked');
        if (record !== undefined && record === this.#before.get(op.key)) this.#put(record);
        return { type: 'count', count: record === undefined ? 0 : 1 };
      }
      case 'increment': {
        const record = host.keys.get(op.key);
        const text = record === undefined ? '0' : Buffer.from(record.value).toString('latin1');
        insist(!host.lockedToOthers(this.#header, op.key), 'locked');
        insist(/^-?\d+$/.test(text), 'invalid-argument');
        const value = Uint8Array.from(Buffer.from(String(Number(text) + op.by)));
        const session = record?.session ?? (0 as SessionId);
        const expiresAt = expiryOf(host, { ttlMs: 0, ...op, keepTtl: true });
        return this.#put({ key: op.key, value, session, expiresAt });
      }
      case 'machine':
        throw new Error('the model has no machines');
      default:
        return unreachable(op);
    }
  }

  #leasePut(op: Extract<TxnOp, { type: 'leasePut' }>): TxnOpResult {
    const { key, value, lease, isSession } = op;
    const host = this.#host;
    const before = host.keys.get(key);
    insist(!host.lockedToOthers(this.#header, key), 'locked');
    insist(before !== undefined || (value !== undefined && lease !== undefined), 'not-found');
    let session = before?.session;
    if (lease !== undefined) {
      session = lease === NONE ? (0 as SessionId) : host.sessionWith(lease, isSession);
      insist(session !== undefined, 'session-expired');
    }
    const expiresAt = expiryOf(host, op);
    const result = this.#put({ key, value: value ?? before!.value, session: session!, expiresAt });
    if (isSession || this.#header.sequence !== 0) return result;
    return { type: 'put', view: { record: undefined, lock: undefined } };
  }

  #put(what: Pick<KeyRecord, 'key' | 'value' | 'session' | 'expiresAt'>): TxnOpResult {
    insist(!this.#host.lockedToOthers(this.#header, what.key), 'locked');
    const expire = this.#expires.get(what.key);
    const expiresAt = expire ? expiryOf(this.#host, expire) : what.expiresAt;
    this.#host.write(this.#header, { ...what, expiresAt });
    return { type: 'put', view: this.#host.view(what.key) };
  }

  #remove(key: string): void {
    insist(!this.#host.lockedToOthers(this.#header, key), 'locked');
    this.#host.remove(key);
  }

  #range(query: RangeQuery): TxnOpResult {
    const { revision, compactRevision, past } = this.#host;
    insist(query.revision <= revision, 'invalid-argument');
    insist(query.revision === 0 || query.revision >= compactRevision, 'compacted');
    const keys = query.revision === 0 ? this.#host.keys : past.get(query.revision)!;
    const found = select(query, [...keys.values()]);
    if (query.select?.countOnly === true) return { type: 'count', count: found.length };
    const cut = query.limit === 0 ? found : found.slice(0, query.limit);
    const views = cut.map((record) => {
      const { lock } = this.#host.view(record.key, keys);
      return { record: query.keysOnly ? { ...record, value: new Uint8Array(0) } : record, lock };
    });
    return { type: 'range', views, more: cut.length < found.length };
  }
}

/** Infinity for a value that is no whole number. */
function numberIn({ value }: KeyRecord): number {
  const text = Buffer.from(value).toString('latin1');
  return /^-?\d+$/.test(text) ? Number(text) : Infinity;
}

function decimalIn({ value }: KeyRecord): number {
  const text = Buffer.from(value).toString('latin1');
  return /^-?\d+(\.\d+)?([eE][+-]?\d+)?$/.test(text) ? Number(text) : Infinity;
}

function isIn(at: number, min: number, max: number): boolean {
  return at >= min && (max === 0 || at <= max);
}

/** The records that a range query selects, in its order. */
export function select(query: RangeQuery, records: readonly KeyRecord[]): KeyRecord[] {
  const found = records
    .filter(({ key }) => isWithin(key, query))
    .toSorted((a, b) => (a.key < b.key ? -1 : 1));
  const { select: how } = query;
  if (how === undefined) return found;
  const { sortBy, descending } = how;
  const order = (a: KeyRecord, b: KeyRecord): number => {
    if (sortBy === 'value') return Buffer.compare(a.value, b.value);
    if (sortBy === 'number') {
      const isText = decimalIn(a) === Infinity && decimalIn(b) === Infinity;
      return isText ? Buffer.compare(a.value, b.value) : decimalIn(a) - decimalIn(b);
    }
    if (sortBy === 'key') return a.key < b.key ? -1 : 1;
    return a[sortBy] - b[sortBy];
  };
  return found
    .filter(
      ({ modRevision, createRevision }) =>
        isIn(modRevision, how.minModRevision, how.maxModRevision) &&
        isIn(createRevision, how.minCreateRevision, how.maxCreateRevision),
    )
    .toSorted((a, b) => (descending ? order(b, a) : order(a, b)));
}

function isWithin(
  key: string,
  { start, end }: { readonly start: string; readonly end: string | undefined },
): boolean {
  return key >= start && (end === undefined || key < end);
}

function signed(lease: LeaseId): bigint {
  return BigInt.asIntN(64, BigInt(`0x${lease}`));
}

/** `found` is the number to compare; for values, their order. */
function stands(found: number, { operator, target, operand }: TxnCompare): boolean {
  const than = target === 'value' || target === 'lease' ? 0 : operand;
  if (operator === 'equal') return found === than;
  if (operator === 'notEqual') return found !== than;
  return operator === 'less' ? found < than : found > than;
}

function partsOf({ compares, success, failure }: TxnCommand): number {
  const ops = [...success, ...failure];
  const nested = ops.map((op) => (op.type === 'txn' ? partsOf(op) : 0));
  return nested.reduce((sum, parts) => sum + parts, compares.length + ops.length);
}

function depthOf({ success, failure }: TxnCommand): number {
  return (
    1 + Math.max(0, ...[...success, ...failure].map((op) => (op.type === 'txn' ? depthOf(op) : 0)))
  );
}

/** The changes on each path through the branches. */
function pathsOf(txn: TxnCommand): Change[][] {
  return [txn.success, txn.failure].flatMap((branch) => {
    let paths: Change[][] = [[]];
    for (const op of branch) {
      if (op.type === 'get' || op.type === 'range' || op.type === 'machine') continue;
      const parts = op.type === 'txn' ? pathsOf(op) : [[op]];
      paths = paths.flatMap((path) => parts.map((part) => [...path, ...part]));
    }
    return paths;
  });
}

function repeats(path: readonly Change[]): boolean {
  return path.some((one, at) => path.slice(at + 1).some((other) => collide(one, other)));
}

function collide(one: Change, other: Change): boolean {
  const [a, b] = [one, other].map((change) =>
    change.type === 'deleteRange' ? change : { start: change.key, end: `${change.key}\0` },
  );
  const isPut = ({ type }: Change): boolean => type !== 'delete' && type !== 'deleteRange';
  if (isPut(one) && other.type === 'expire') return false;
  return (isPut(one) && isWithin(a!.start, b!)) || (isPut(other) && isWithin(b!.start, a!));
}
