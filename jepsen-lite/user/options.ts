/** Checks the options of users before anything runs; the error names every broken rule. */
import { z } from 'zod';
import { HoldfastError, messageOf } from '../../src/base/index.ts';
import { parseDuration } from '../../src/client/index.ts';
import { optionsSchema } from '../../src/protocol/index.ts';
import { SIMULATED_GROUPS } from '../faults/simulated-groups.ts';
import { parseSeeds } from '../simulation/seeds.ts';
import { workloads } from '../workloads/index.ts';
import { callable, checkOptions, isCheck, upTo } from './option-rules.ts';

const MAX_NODES = 9;
const MAX_CLIENTS = 100;
export const MACHINE_METHODS: readonly string[] = ['apply', 'query', 'snapshot', 'restore'];

/** Accepts every value for which `read` does not throw. */
function readable(read: (value: string | number) => unknown): z.ZodType {
  const value = z.union([z.string(), z.number()], 'text or a number');
  return value
    .superRefine((given, context) => {
      try {
        read(given);
      } catch (error) {
        const message = messageOf(error);
        context.addIssue({ code: 'custom', message });
      }
    })
    .optional();
}

function named(rule: string): z.ZodType {
  return z.string(rule).min(1, rule).optional();
}

const GROUPS = `a list with some of ${SIMULATED_GROUPS.join(', ')}`;
const choice = {
  seeds: readable((seeds) => parseSeeds(String(seeds))),
  time: readable((time) => parseDuration(time, 'it')),
  nodes: upTo(MAX_NODES),
  clients: upTo(MAX_CLIENTS),
  faults: z.array(z.enum(SIMULATED_GROUPS, GROUPS), GROUPS).min(1, GROUPS).optional(),
  shrink: readable((time) => Number(time) === 0 || parseDuration(time, 'it')),
  replay: named('the name of a file that was saved, or its text'),
  save: named('the name of a folder'),
  report: named('the name of a file'),
};

const HARMLESS = "a list of names, such as ['performance.now()']";
const code = {
  stateMachine: callable('a function that returns a new state machine'),
  onStart: callable('a function that takes a node').optional(),
};
const test = {
  ...code,
  setup: callable('a function that returns what the clients of a run share').optional(),
  workload: callable('an asynchronous function that takes a client'),
  finish: callable('an asynchronous function that takes a client').optional(),
  check: z.custom(isCheck, 'a function that takes a history, or a checker').optional(),
  earlier: optionsSchema(code).optional(),
  harmless: z.array(z.string(HARMLESS), HARMLESS).optional(),
};
const ownChoice = { ...choice, clocks: z.enum(['good', 'bad'], 'good or bad').optional() };
const machineTest = optionsSchema(test);
const machineOptions = optionsSchema({ ...test, ...ownChoice });

const { stateMachine: _, ...shared } = test;
const definitions = z.custom((value) => {
  return typeof value === 'object' && value !== null;
}, 'what Holdfast.start takes, such as { orders }');
const clusterCode = { machines: definitions, onStart: code.onStart };
const cluster = {
  ...shared,
  ...clusterCode,
  machines: definitions.optional(),
  earlier: optionsSchema(clusterCode).optional(),
};
const clusterTest = optionsSchema(cluster);
const clusterOptions = optionsSchema({ ...cluster, ...ownChoice });

/** Whether the nodes of the test have the registry, and not a state machine in its place. */
export function hasRegistry(given: unknown): boolean {
  const isObject = typeof given === 'object' && given !== null;
  return isObject && ('machines' in given || !('stateMachine' in given));
}

const isWorkload = (name: unknown): boolean =>
  typeof name === 'string' && Object.hasOwn(workloads, name);

const storeOptions = optionsSchema({
  test: callable('a function that takes a name and a function, as that of node:test does'),
  create: callable('a function that takes a directory and returns a LogStore'),
  workload: z.custom(isWorkload, `one of ${Object.keys(workloads).join(', ')}`).optional(),
  ...choice,
});

const MODULE = "the URL of a file, such as new URL('my-module.js', import.meta.url)";
const isFileUrl = (value: unknown): boolean => value instanceof URL && value.protocol === 'file:';
const isStore = (value: unknown): boolean => typeof value === 'string' || isFileUrl(value);

const realOptions = optionsSchema({
  machine: z.custom(isFileUrl, MODULE).optional(),
  store: z.custom(isStore, `the name of a store, or ${MODULE}`).optional(),
  seeds: choice.seeds,
  time: choice.time,
  nodes: choice.nodes,
  clients: choice.clients,
  report: choice.report,
});

/** @throws HoldfastError `invalid-argument` */
export function checkRealOptions(options: unknown): void {
  checkOptions('runReal', realOptions, options);
}

/** @throws HoldfastError `invalid-argument` */
export function checkMachineOptions(options: unknown): void {
  checkOptions('simulate', hasRegistry(options) ? clusterOptions : machineOptions, options);
}

/**
 * Validates a test that has no `RunChoice` options.
 * @throws HoldfastError `invalid-argument`
 */
export function checkMachineTest(what: string, given: unknown): void {
  checkOptions(what, hasRegistry(given) ? clusterTest : machineTest, given);
}

/** @throws HoldfastError `invalid-argument` */
export function checkStoreOptions(options: unknown): void {
  checkOptions('testLogStoreUnderFaults', storeOptions, options);
}

/**
 * Checks that an object made by a user's function has these methods.
 * @throws HoldfastError `invalid-argument`
 */
export function mustHave(what: string, made: unknown, methods: readonly string[]): void {
  const isObject = typeof made === 'object' && made !== null;
  const missing = methods.filter((name) => !isObject || typeof fieldOf(made, name) !== 'function');
  if (missing.length === 0) return;
  const which = made instanceof Promise ? 'a promise' : `something without ${missing.join(', ')}`;
  throw new HoldfastError('invalid-argument', `${what} returned ${which}`);
}

function fieldOf(made: object, name: string): unknown {
  return Reflect.get(made, name);
}
