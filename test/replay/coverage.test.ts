/**
 * Checks that the recorded log of each level leaves nothing out. The tables in this file are typed
 * by the registry's unions, so a new command, operation, compare or error code needs a row.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { levelFor, LEVELS, supports } from '../../src/base/index.ts';
import {
  BARE_HEADER,
  CLUSTER_LIMIT_TABLE,
  CommandKind,
  decodeCommand,
  encodeCommand,
  JOB_REQUESTS,
  levelForCommand,
  NO_LEASE,
  type CompareOperator,
  type FieldTable,
  type JobQuery,
  type RegistryCommand,
  type RegistryErrorCode,
  type RegistryLimits,
  type RegistryResult,
  type SessionId,
  type TxnBranchResult,
  type TxnCommand,
  type TxnCompare,
  type TxnOp,
} from '../../src/registry/index.ts';
import { THIS_BUILD } from './builds.ts';
import { call, get, leasePut, oneKey, put, range, remove, txn } from './commands.ts';
import { resultOf, unlessMalformed } from './differences.ts';
import { commandToRecord, JOB_LEVELS, readLog, toBytes, toText } from './log-file.ts';
import type { RecordedLog, Section } from './log-file.ts';
import { Replica } from './replica.ts';
import { sampleCommands } from './scenarios/samples.ts';

const OPERATIONS: Readonly<Record<TxnOp['type'], TxnOp>> = {
  put: put('k'),
  leasePut: leasePut('k'),
  expire: { type: 'expire', key: 'k', ttlMs: 1 },
  increment: { type: 'increment', key: 'k', by: 1 },
  delete: remove('k'),
  deleteRange: { type: 'deleteRange', ...oneKey('k') },
  get: get('k'),
  range: range(oneKey('k')),
  machine: call(),
  txn: txn([]),
};
const OPERANDS: Readonly<Record<TxnCompare['target'], TxnCompare['operand']>> = {
  version: 0,
  createRevision: 0,
  modRevision: 0,
  session: 0,
  lease: NO_LEASE,
  value: toBytes(''),
  number: 0,
};
const OPERATORS: Readonly<Record<CompareOperator, true>> = {
  equal: true,
  notEqual: true,
  less: true,
  greater: true,
};
/** The first level at which `apply` returns each code. */
const ERROR_CODES: Readonly<Record<RegistryErrorCode, number>> = {
  'invalid-command': 1,
  'invalid-key': 1,
  'invalid-argument': 1,
  'too-large': 1,
  locked: 1,
  'lock-conflict': 1,
  'not-held': 1,
  'session-expired': 1,
  'sequence-too-old': 1,
  compacted: 1,
  overloaded: 1,
  'no-such-table': 1,
  'no-such-map': 1,
  'map-conflict': 1,
  'not-found': 3,
  'no-such-machine': 3,
  'state-full': 3,
  'wrong-version': 3,
  'lease-taken': 3,
  denied: 3,
  'not-logged-in': 3,
  'rights-changed': 3,
};
/** The first level with each kind of a hosted machine's command. */
const MACHINE_KINDS: Readonly<Record<keyof typeof CommandKind, number>> = {
  own: 3,
  acknowledgement: 3,
  failures: 4,
  retry: 4,
  discard: 4,
  calls: 5,
};

/** Names everything that the log of a level must contain. */
function required(level: number): string[] {
  const exists = (command: RegistryCommand): boolean =>
    levelForCommand(encodeCommand(BARE_HEADER, command)) <= level;
  const upToLevel = (table: Readonly<Record<string, number>>): string[] =>
    Object.keys(table).filter((name) => table[name]! <= level);
  const compares = Object.entries(OPERANDS).flatMap(([target, operand]) =>
    Object.keys(OPERATORS).map(
      (operator) => ({ ...oneKey('k'), target, operand, operator }) as TxnCompare,
    ),
  );
  const commands = Object.values(sampleCommands(1 as SessionId, 0)).filter(exists);
  const operations = Object.values(OPERATIONS).filter((op) => exists(txn([op])));
  return [
    ...commands.map(({ type }) => `command ${type}`),
    ...operations.map(({ type }) => `operation ${type}`),
    ...compares
      .filter((compare) => exists(txn([], [compare])))
      .flatMap((compare) => [nameOfCompare(compare, true), nameOfCompare(compare, false)]),
    ...upToLevel(ERROR_CODES).map((code) => `error ${code}`),
    ...upToLevel(MACHINE_KINDS).map((kind) => `machine command ${kind}`),
  ];
}

function nameOfCompare({ target, operator }: TxnCompare, holds: boolean): string {
  return `compare ${target} ${operator} ${holds}`;
}

/** Names what a log contains. A command or an operation counts only if it was executed. */
function* contents({ sections }: RecordedLog): Generator<string> {
  const entries = sections.flatMap((one) => (one.subject === 'registry' ? one.entries : []));
  for (const entry of entries) {
    if (entry.command === undefined) continue;
    const command = commandIn(entry.command);
    const result = resultOf(entry.command, entry.result!);
    if (result?.type === 'error') yield `error ${result.code}`;
    if (command === undefined || isRejection(result)) continue;
    yield `command ${command.type}`;
    if (command.type === 'txn' && result?.type === 'txn') yield* contentsOfTxn(command, result);
    if (command.type !== 'machine') continue;
    const kind = Object.entries(CommandKind).find(([, byte]) => byte === command.body[0]);
    yield `machine command ${kind?.[0]}`;
  }
}

function* contentsOfTxn(command: TxnCommand, result: TxnBranchResult): Generator<string> {
  const { compares, success, failure } = command;
  if (compares.length === 1) yield nameOfCompare(compares[0]!, result.succeeded);
  for (const [i, op] of (result.succeeded ? success : failure).entries()) {
    yield `operation ${op.type}`;
    const inner = result.results[i];
    if (op.type === 'txn' && inner?.type === 'txn') yield* contentsOfTxn(op, inner);
  }
}

function commandIn(bytes: string | undefined): RegistryCommand | undefined {
  return unlessMalformed(() => decodeCommand(toBytes(bytes ?? '')).command);
}

function isRejection(result: RegistryResult | undefined): boolean {
  return result?.type === 'error' || result?.type === 'treeRefused';
}

/** Replays a section with a limit moved by `by`, and returns which commands are rejected. */
function rejections(level: number, section: Section, name: keyof RegistryLimits, by: number) {
  const replica = new Replica({ build: THIS_BUILD, level, subject: section.subject });
  return section.entries.map((entry) => {
    const command = commandIn(entry.command);
    if (command?.type !== 'setLimits') {
      return isRejection(resultOf(entry.command ?? '', replica.apply(entry) ?? ''));
    }
    const limits = { ...command.limits, [name]: Math.max(1, command.limits[name] + by) };
    const moved = toText(encodeCommand(BARE_HEADER, { type: 'setLimits', limits }));
    assert.equal(resultOf(moved, replica.apply({ ...entry, command: moved })!)?.type, 'done');
    return false;
  });
}

for (const { level } of LEVELS) {
  const remedy = `extend test/replay/scenarios, and run ${commandToRecord(level, 'level')}`;

  test(`[LEVEL-42] the log of level ${level} has every command, part and error code`, () => {
    const found = new Set(contents(readLog(level)));
    const missing = required(level).filter((name) => !found.has(name));
    assert.deepEqual(missing, [], `the log lacks ${missing.join(', ')}: ${remedy}`);
  });

  test(`[LEVEL-42] in the log of level ${level}, moving any limit by 1 changes a rejection`, () => {
    const { sections } = readLog(level);
    for (const name of Object.keys(CLUSTER_LIMIT_TABLE) as (keyof RegistryLimits)[]) {
      if (CLUSTER_LIMIT_TABLE[name].level > level) continue;
      const section = sections.find((one) => one.name === name);
      assert.ok(section !== undefined, `the log has no section for ${name}: ${remedy}`);
      const recorded = rejections(level, section, name, 0);
      for (const by of [-1, 1]) {
        const text = `moving ${name} by ${by} changes no rejection: ${remedy}`;
        assert.notDeepEqual(rejections(level, section, name, by), recorded, text);
      }
    }
  });
}

/** Queries are not replicated. As commands, they are rejected. */
const JOB_QUERIES: Readonly<Record<JobQuery['type'], true>> = {
  queues: true,
  list: true,
  get: true,
  getKeyed: true,
};

/** Names the fields that a level has, like `sync.wants.policy.limit`. */
function* fieldsUpTo(level: number, path: string, table: FieldTable): Generator<string> {
  for (const [name, field] of Object.entries(table)) {
    const [feature, parts = {}] = typeof field === 'string' ? [field] : field;
    if (levelFor(feature) > level) continue;
    yield `${path}.${name}`;
    yield* fieldsUpTo(level, `${path}.${name}`, Array.isArray(parts) ? parts[0] : parts);
  }
}

/** Names the fields of a request. The items of a list count as the list, and as its positions. */
function* fieldsIn(path: string, value: unknown): Generator<string> {
  if (typeof value !== 'object' || value === null) return;
  for (const [name, part] of Object.entries(value)) {
    const isItem = Array.isArray(value) && typeof part === 'object';
    if (!isItem) yield `${path}.${name}`;
    yield* fieldsIn(isItem ? path : `${path}.${name}`, part);
  }
}

/** Names the fields of the executed commands of jobs, and the types of the rejected ones. */
function* jobContents({ sections }: RecordedLog): Generator<string> {
  for (const entry of sections.flatMap(({ entries }) => entries)) {
    const command = commandIn(entry.command);
    if (command?.type !== 'machine') continue;
    const request = unlessMalformed(() => JSON.parse(toText(command.body)) as { type: string });
    if (isRejection(resultOf(entry.command!, entry.result!))) yield `rejected ${request?.type}`;
    else yield* fieldsIn(request!.type, request);
  }
}

for (const { level } of JOB_LEVELS) {
  test(`[LEVEL-42] the log of jobs of level ${level} has every request and field`, () => {
    const found = new Set(jobContents(readLog(level, 'jobs')));
    const missing = Object.entries(JOB_REQUESTS)
      .filter(([, { type }]) => levelFor(type) <= level)
      .flatMap(([type, table]) => [
        `rejected ${type}`,
        ...(type in JOB_QUERIES ? [] : fieldsUpTo(level, type, table)),
      ])
      .filter((name) => !found.has(name));
    const remedy = `extend test/replay/scenarios, and run ${commandToRecord(level, 'jobs')}`;
    assert.deepEqual(missing, [], `the log lacks ${missing.join(', ')}: ${remedy}`);
  });
}

test('[LEVEL-42] both logs of a level with rules for recoveries have a recovery', () => {
  for (const { level } of LEVELS.filter((one) => supports(one.level, 'keptEntries'))) {
    for (const part of ['level', 'jobs'] as const) {
      const entries = readLog(level, part).sections.flatMap((section) => section.entries);
      const hasRecovery = entries.some(({ seed }) => seed !== undefined);
      assert.ok(hasRecovery, `add a recovery, and run ${commandToRecord(level, part)}`);
    }
  }
});
