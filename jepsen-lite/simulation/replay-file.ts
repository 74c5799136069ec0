/**
 * A run as a file: everything that determines it, and its result. It is plain JSON that can be read
 * and edited by hand.
 */
import { z } from 'zod';
import { FIRST_LEVEL, NEWEST_LEVEL } from '../../src/base/index.ts';
import { plainRules } from '../../src/protocol/index.ts';
import { EXTRAS } from '../faults/extras.ts';
import type { Fault } from '../faults/fault.ts';
import { SIMULATED_GROUPS } from '../faults/simulated-groups.ts';
import type { Configuration } from './configuration.ts';
import { absentName } from './replay-names.ts';
import type { Explanation } from './run-record.ts';
import type { Schedule } from './run.ts';
import type { WholeSchedule } from './run.ts';

const VERSION = 1;

/** The result of the run when it was saved, for comparison. */
export interface ReplayFound {
  readonly check: string;
  readonly message: string;
  readonly traceHash: string | null;
  readonly explanations?: readonly Explanation[] | undefined;
}

export interface ReplayFile extends WholeSchedule {
  readonly version: typeof VERSION;
  /** The violation that the run found; absent if it passed. */
  readonly found?: ReplayFound | undefined;
}

/** An invalid replay file, with the first rule that it breaks. */
export class ReplayFileError extends Error {
  constructor(rule: string) {
    super(rule);
    this.name = 'ReplayFileError';
  }
}

const ms = z.number().min(0);
const share = z.number().min(0).max(1);
const level = z.int().min(FIRST_LEVEL).max(NEWEST_LEVEL);
const timed = { atMs: ms, forMs: ms };
const asleep = z.boolean().optional();
const onNode = { ...timed, node: z.string() };

const diskFault = z.discriminatedUnion('type', [
  z.object({ type: z.literal('slow'), latencyMs: ms }),
  z.object({ type: z.literal('stuck') }),
  z.object({ type: z.literal('error'), written: z.boolean() }),
  z.object({ type: z.literal('full') }),
]);

const fault: z.ZodType<Fault> = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('partition'),
    ...timed,
    shape: z.enum(['pair', 'one', 'halves', 'majorityRing', 'bridge', 'oneWay', 'leader']),
    links: z.array(z.tuple([z.string(), z.string()])),
    flapMs: ms,
  }),
  z.object({
    type: z.literal('weather'),
    ...timed,
    loss: share,
    duplicate: share,
    delayMs: ms,
    corrupt: share,
  }),
  z.object({
    type: z.literal('slowLink'),
    ...timed,
    from: z.string(),
    to: z.string(),
    delayMs: ms,
    bytesPerMs: z.number().positive().optional(),
  }),
  z.object({ type: z.literal('crash'), ...onNode, whilePending: z.boolean(), power: z.boolean() }),
  z.object({ type: z.literal('powerLoss'), ...timed }),
  z.object({ type: z.literal('pause'), ...onNode, asleep }),
  z.object({ type: z.literal('clientPause'), ...timed, client: z.int().min(0), asleep }),
  z.object({
    type: z.literal('holderPause'),
    ...timed,
    atAwait: z.boolean().optional(),
    overlaps: z.boolean().optional(),
  }),
  z.object({
    type: z.literal('clientCut'),
    ...timed,
    client: z.int().min(0),
    how: z.enum(['reset', 'frame', 'corrupt', 'silence']),
  }),
  z.object({ type: z.literal('clockRate'), ...onNode, rate: z.number().positive() }),
  z.object({ type: z.literal('busy'), ...onNode, iterationMs: z.number().min(1) }),
  z.object({ type: z.literal('clockJump'), ...onNode, byMs: ms }),
  z.object({
    type: z.literal('clockLeap'),
    ...timed,
    machine: z.union([z.string(), z.int().min(0)]),
    clock: z.enum(['uptime', 'wall']),
    byMs: ms,
  }),
  z.object({ type: z.literal('disk'), ...onNode, how: diskFault }),
  z.object({
    type: z.literal('damage'),
    ...onNode,
    how: z.enum(['bitFlip', 'misdirected', 'journal']),
    where: share,
  }),
  z.object({ type: z.literal('wipe'), ...onNode }),
  z.object({ type: z.literal('oldDisk'), ...onNode }),
  z.object({
    type: z.literal('membership'),
    ...onNode,
    how: z.enum(['demote', 'remove', 'join']),
  }),
  z.object({ type: z.literal('dns'), ...timed, delayMs: ms, fails: z.boolean() }),
  z.object({ type: z.literal('move'), ...onNode }),
  z.object({ type: z.literal('apply'), ...onNode }),
  z.object({ type: z.literal('fullMemory'), ...timed, heapOf: z.string().exactOptional() }),
  z.object({ type: z.literal('backup'), ...onNode }),
  z.object({ type: z.literal('reinstall'), ...onNode }),
  z.object({ type: z.literal('certificate'), ...onNode }),
  z.object({
    type: z.literal('address'),
    ...onNode,
    isNew: z.boolean(),
    peers: z.enum(['today', 'first', 'none']),
  }),
  z.object({ type: z.literal('copy'), ...onNode }),
  z.object({ type: z.literal('frozenOwner'), ...onNode }),
  z.object({
    type: z.literal('settings'),
    ...onNode,
    settings: z.object({
      electionTimeoutMs: z.number().positive(),
      heartbeatMs: z.number().positive(),
      tickMs: z.number().positive(),
    }),
  }),
  z.object({ type: z.literal('transfer'), ...timed, to: z.string() }),
  z.object({
    type: z.literal('upgrade'),
    ...onNode,
    newestLevel: level,
    holdsLevel: z.boolean(),
    power: z.boolean(),
  }),
  z.object({ type: z.literal('raiseLevel'), ...timed }),
]);

const latencies = { minLatencyMs: ms, maxLatencyMs: ms };

const drawnFields = z.looseObject({
  workload: z.string(),
  mix: z
    .array(
      z.object({
        workload: z.string(),
        clients: z.array(z.int().min(0)),
        pace: z.number().positive(),
        atMs: ms.optional(),
        untilMs: ms.optional(),
        callsPerSecond: z.number().positive().optional(),
      }),
    )
    .min(1)
    .optional(),
  nodes: z.int().min(1).max(9),
  clients: z.int().min(0).max(100),
  pinnedClients: z.array(z.boolean()),
  faultsMs: ms,
  settings: z.record(z.string(), z.union([z.number(), z.boolean()])),
  limits: z.record(z.string(), z.number()),
  serviceLimits: z.record(z.string(), z.number().positive()).optional(),
  client: z.record(z.string(), z.union([z.number(), z.string(), z.boolean()])),
  network: z.object(latencies),
  disks: z.array(z.object({ ...latencies, isSynchronous: z.boolean() })),
  pace: z.number().positive(),
  clockRates: z.array(z.number().positive()),
  newestLevels: z.array(level).optional(),
  extras: z.array(z.enum(EXTRAS)).optional(),
  faultGroups: z.array(z.enum(SIMULATED_GROUPS)).optional(),
  trustsClocks: z.boolean().optional(),
  isStorm: z.boolean().optional(),
  isThorough: z.boolean().optional(),
});

/**
 * Requires a disk and a clock rate for each node, since a user may have edited the number of nodes.
 */
const configuration: z.ZodType<Configuration> = drawnFields.superRefine((drawn, context) => {
  for (const list of ['disks', 'clockRates'] as const) {
    const count = drawn[list].length;
    if (count >= drawn.nodes) continue;
    const message = `${drawn.nodes} nodes need a list of ${drawn.nodes}, not of ${count}`;
    context.addIssue({ code: 'custom', path: [list], message });
  }
});

const fileFields = z.looseObject({
  version: z.literal(VERSION),
  seed: z.int(),
  configuration,
  faults: z.array(fault),
  operations: z.array(z.object({ client: z.int().min(0), number: z.int().min(0), atMs: ms })),
  found: z
    .object({
      check: z.string(),
      message: z.string(),
      traceHash: z.string().nullable(),
      explanations: z
        .array(z.object({ text: z.string(), details: z.array(z.string()), atMs: ms.optional() }))
        .optional(),
    })
    .optional(),
});

const replayFile: z.ZodType<ReplayFile> = fileFields.superRefine((file, context) => {
  const absent = absentName(file);
  if (absent === undefined) return;
  context.addIssue({ code: 'custom', path: [...absent.path], message: absent.rule });
});

/** @throws ReplayFileError naming the location and the rule */
export function parseReplay(text: string): ReplayFile {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    throw new ReplayFileError(`not JSON: ${error instanceof Error ? error.message : ''}`);
  }
  checkVersion(json);
  const parsed = replayFile.safeParse(json, plainRules);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const location = issue?.path.join('.') ?? '';
  throw new ReplayFileError(
    `${location === '' ? '' : `${location}: `}${issue?.message ?? 'no replay'}`,
  );
}

/** Checks the file's version before its schema, since other versions have other schemas. */
function checkVersion(json: unknown): void {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) {
    throw new ReplayFileError('not a run: an object is expected');
  }
  if (!('version' in json)) throw new ReplayFileError('not a run: it has no "version"');
  const { version } = json;
  if (version === VERSION) return;
  const other = JSON.stringify(version);
  throw new ReplayFileError(`version: it is ${other}, and this jepsen-lite reads ${VERSION} only`);
}

/** Writes each fault and each operation on its own line, so that people can easily remove some. */
export function formatReplay(schedule: Schedule, found?: ReplayFound): string {
  const { seed, configuration: drawn, faults = [], operations = [] } = schedule;
  const parts = [
    `"version": ${VERSION}`,
    ...(found === undefined ? [] : [`"found": ${foundText(found)}`]),
    `"seed": ${seed}`,
    `"configuration": ${JSON.stringify(drawn)}`,
    `"faults": ${listText(faults)}`,
    `"operations": ${listText(operations)}`,
  ];
  return `{\n  ${parts.join(',\n  ')}\n}\n`;
}

function foundText({ explanations = [], ...found }: ReplayFound): string {
  const text = JSON.stringify(found);
  if (explanations.length === 0) return text;
  return `${text.slice(0, -1)},"explanations": ${listText(explanations)}}`;
}

function listText(list: readonly unknown[]): string {
  if (list.length === 0) return '[]';
  return `[\n${list.map((one) => `    ${JSON.stringify(one)}`).join(',\n')}\n  ]`;
}
