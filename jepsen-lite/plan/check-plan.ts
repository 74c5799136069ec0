/** Loads a plan, and checks it before anything is started. */
import { z } from 'zod';
import { HoldfastError } from '../../src/base/index.ts';
import { parseDuration } from '../../src/client/index.ts';
import { optionsSchema } from '../../src/protocol/index.ts';
import { checkers } from '../checkers/index.ts';
import { LEVELS } from '../checkers/transactions/anomaly.ts';
import { importDefault } from '../user/import-test.ts';
import { callable, checkOptions, isCheck, upTo } from '../user/option-rules.ts';
import { DEFAULT_MODEL, MODEL_CALLS } from './calls.ts';
import type { Plan } from './plan.ts';

const MAX_NODES = 9;
const START = 'a command line, or a function that takes a node and returns one';
const CLIENT = 'a function that connects, a command line for each call, or that of a program';

const line = z.string().min(1);
const either = (schema: z.ZodType, rule: string): z.ZodType => {
  return z.custom((value) => typeof value === 'function' || schema.safeParse(value).success, rule);
};

const planSchema = optionsSchema({
  start: either(line, START),
  client: either(z.union([line, z.record(z.string(), line)]), CLIENT),
  model: z.enum(Object.keys(checkers), `one of ${Object.keys(checkers).join(', ')}`).optional(),
  level: z.enum(LEVELS, `one of ${LEVELS.join(', ')}`).optional(),
  nodes: upTo(MAX_NODES),
  lockTtl: z.custom(isTtl, "a duration above 0, such as '2s'").optional(),
  calls: z.array(z.string(), 'a list of names').optional(),
  workload: callable('an asynchronous function that takes a client').optional(),
  finish: callable('an asynchronous function that takes a client').optional(),
  check: z.custom(isCheck, 'a function that takes a history, or a checker').optional(),
});

function isTtl(value: unknown): boolean {
  try {
    const ms = parseDuration(value as string);
    return ms > 0 && Number.isFinite(ms);
  } catch {
    return false;
  }
}

/**
 * Imports and validates a plan.
 * @throws HoldfastError `invalid-argument` if it does not load, or breaks a rule
 */
export async function loadPlan(file: string): Promise<Plan> {
  const plan = await importDefault<Plan>(file, '{ start, client }');
  checkOptions(`'${file}'`, planSchema, plan);
  const fault = callsFault(plan);
  if (fault === undefined) return plan;
  throw new HoldfastError('invalid-argument', `'${file}': ${fault}`);
}

/**
 * Returns why the plan's calls do not fit its model, if they do not. A model without a built-in
 * workload requires the user's own.
 */
function callsFault({
  model = DEFAULT_MODEL,
  workload,
  client,
  calls = [],
}: Plan): string | undefined {
  if (workload !== undefined) return undefined;
  const known = Object.hasOwn(MODEL_CALLS, model) ? MODEL_CALLS[model] : undefined;
  if (known === undefined) {
    const names = Object.keys(MODEL_CALLS).join(', ');
    return `the model ${model} needs a workload; only ${names} have one of their own`;
  }
  const { needs, takes } = known;
  const other = calls.find((name) => !takes.includes(name) && !needs.includes(name));
  if (other !== undefined) return `calls: the model ${model} has no call '${other}'`;
  if (typeof client !== 'object') return undefined;
  const missing = needs.filter((name) => !Object.hasOwn(client, name));
  if (missing.length === 0) return undefined;
  const rule = `the model ${model} needs the calls ${needs.join(' and ')}`;
  return `client: ${rule}, and ${missing.join(' and ')} is missing`;
}
