/**
 * Formats the names that a command changes as fields of an audit line. Values are never included.
 */
import { byteStringToBytes, printableJson } from '../../base/index.ts';
import { JOBS, queueOfEvents } from '../../registry/index.ts';
import type {
  ByteString,
  KeyRange,
  RegistryCommand,
  RegistryQuery,
  RegistryResult,
  TxnBranchResult,
  TxnCommand,
  TxnOp,
  TxnOpResult,
} from '../../registry/index.ts';
import { jobRequestOf, subjectOf, type Subject } from '../requests/command-subject.ts';

/** The maximum number of names in one line. Further names are only counted. */
const MAX_NAMES = 100;
/** Matches text that needs no escapes in JSON. */
const PLAIN = /^[ !#-[\]-~]*$/;
const decoder = new TextDecoder();

/** Formats a key or other name, which may hold arbitrary bytes, as a JSON string. */
function nameJson(name: ByteString): string {
  return PLAIN.test(name) ? `"${name}"` : textJson(decoder.decode(byteStringToBytes(name)));
}

export function textJson(text: string): string {
  return PLAIN.test(text) ? `"${text}"` : printableJson(JSON.stringify(text));
}

/**
 * Returns the names that a command changed, as JSON fields such as `,"keys":["config/rate"]`, or
 * undefined if it changed nothing. Without a result, as after a rejection, lists all names that
 * could have changed.
 */
export function changedNames(
  command: RegistryCommand,
  result: RegistryResult | undefined,
  withReads: boolean,
): string | undefined {
  const { type } = command;
  if (type === 'txn')
    return txnNames(command, result?.type === 'txn' ? result : undefined, withReads);
  const isOfKey = type === 'delete' || type === 'persist';
  if (isOfKey && result?.type === 'key' && result.view.record === undefined) return undefined;
  if (type === 'mapRemove' && result?.type === 'map' && !result.existed) return undefined;
  if (result?.type === 'session') return `,"session":${result.session}`;
  return namedFields(jobRequestOf(command) ?? subjectOf(command));
}

/**
 * Returns a command's name in the audit log. A transaction without compares that deletes ranges,
 * and at most also reads ranges, is logged as `delete`, since operators search for that.
 */
export function requestName(command: RegistryCommand | RegistryQuery): string {
  if (command.type !== 'txn') return jobRequestOf(command)?.type ?? command.type;
  const { compares, success, failure } = command;
  const deletes = success.some(({ type }) => type === 'deleteRange');
  const isOnly = success.every(({ type }) => type === 'deleteRange' || type === 'range');
  return deletes && isOnly && compares.length + failure.length === 0 ? 'delete' : 'txn';
}

/** The names that a query or a watch reads; '' if it names none. */
export function readNames(read: RegistryQuery | ({ readonly type: 'watch' } & KeyRange)): string {
  if (!('start' in read)) return namedFields(jobRequestOf(read) ?? read);
  const queue = queueOfEvents(read.start);
  return queue ? list('queues', [nameJson(queue)]) : list('ranges', [rangeJson(read)]);
}

function namedFields(named: Subject | RegistryQuery): string {
  let json = '';
  if ('map' in named) json += `,"maps":[${nameJson(named.map)}]`;
  if ('table' in named) json += `,"tables":[${nameJson(named.table)}]`;
  if ('machine' in named) json += `,"machines":[${nameJson(named.machine)}]`;
  if ('queue' in named) json += `,"queues":[${textJson(named.queue)}]`;
  if ('job' in named) json += `,"job":${textJson(named.job)}`;
  if ('jobKey' in named) json += `,"jobKey":${textJson(named.jobKey)}`;
  if ('key' in named) json += `,"keys":[${nameJson(named.key)}]`;
  // `name` is a lock's name. It is logged as a key, since a lock is named after the key it
  // protects.
  if ('name' in named) json += `,"keys":[${nameJson(named.name)}]`;
  if ('session' in named) json += `,"session":${named.session}`;
  return json;
}

/**
 * The names that a transaction changed in the branch that it executed, including nested
 * transactions.
 */
function txnNames(
  txn: TxnCommand,
  result: TxnBranchResult | undefined,
  withReads: boolean,
): string | undefined {
  const names = new TxnNames(withReads);
  names.addBranch(txn, result);
  return names.json();
}

class TxnNames {
  readonly #keys = new Set<ByteString>();
  readonly #machines = new Set<ByteString>();
  readonly #queues = new Set<string>();
  readonly #ranges: KeyRange[] = [];
  readonly #withReads: boolean;
  #more = 0;

  constructor(withReads: boolean) {
    this.#withReads = withReads;
  }

  addBranch({ success, failure }: TxnCommand, result: TxnBranchResult | undefined): void {
    if (result === undefined) {
      for (const op of [...success, ...failure]) this.#add(op, undefined);
      return;
    }
    const ops = result.succeeded ? success : failure;
    for (const [i, op] of ops.entries()) {
      this.#add(op, result.results[i]);
    }
  }

  json(): string | undefined {
    if (this.#size === 0) return undefined;
    return (
      list('keys', [...this.#keys].map(nameJson)) +
      list('ranges', this.#ranges.map(rangeJson)) +
      list('machines', [...this.#machines].map(nameJson)) +
      list('queues', [...this.#queues].map(textJson)) +
      (this.#more === 0 ? '' : `,"more":${this.#more}`)
    );
  }

  get #size(): number {
    return this.#keys.size + this.#machines.size + this.#queues.size + this.#ranges.length;
  }

  #add(op: TxnOp, result: TxnOpResult | undefined): void {
    if (!this.#withReads && (op.type === 'get' || op.type === 'range')) return;
    if (result?.type === 'delete' && result.view.record === undefined) return;
    if (result?.type === 'deleteRange' && result.deleted === 0) return;
    if (op.type === 'expire' && result?.type === 'count' && result.count === 0) return;
    if (op.type === 'txn') this.addBranch(op, result?.type === 'txn' ? result : undefined);
    else if (this.#size >= MAX_NAMES) this.#more += 1;
    else if (op.type === 'deleteRange' || op.type === 'range') this.#addRange(op);
    else if (op.type !== 'machine') this.#keys.add(op.key);
    else if (op.machine === JOBS) this.#queues.add(jobRequestOf(op)?.queue ?? '*');
    else this.#machines.add(op.machine);
  }

  #addRange(range: KeyRange): void {
    const last = this.#ranges.at(-1);
    if (range.end === `${range.start}\0`) this.#keys.add(range.start);
    else if (last?.start !== range.start || last.end !== range.end) this.#ranges.push(range);
  }
}

function rangeJson({ start, end }: KeyRange): string {
  return `{"from":${nameJson(start)}${end === undefined ? '' : `,"to":${nameJson(end)}`}}`;
}

function list(field: string, items: readonly string[]): string {
  return items.length === 0 ? '' : `,"${field}":[${items.join(',')}]`;
}
