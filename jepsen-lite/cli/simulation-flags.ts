/** The options that define a simulation, shared by `simulate` and `replay --seed`. */
import type { Command } from 'commander';
import { messageOf } from '../../src/base/index.ts';
import { durationOption, numberOption } from '../../src/cli/context.ts';
import { usageError } from '../../src/cli/exit.ts';
import type { RunOverrides } from '../simulation/configuration.ts';
import { EXTRAS, type Extra } from '../faults/extras.ts';
import { SIMULATED_GROUPS } from '../faults/simulated-groups.ts';
import { parseSeeds, type SeedRange } from '../simulation/seeds.ts';
import { simulatedWorkloads } from '../workloads/index.ts';
import { groupsOf, oneOf, shellWord } from './options.ts';

const DEFAULT_TIME = '30s';
const ALL = 'all';
const NONE = 'none';
const MAX_NODES = 9;
/** The largest number that a replay file can hold. */
const MAX_CLIENTS = 100;

export interface SimulationFlags {
  readonly time: string;
  readonly nodes?: string;
  readonly clients?: string;
  readonly workload: string;
  readonly faults?: string;
  readonly extras?: string;
}

export function withSimulationOptions(command: Command): Command {
  return command
    .option('--time <duration>', 'how long faults occur, in simulated time', DEFAULT_TIME)
    .option('--nodes <number>', 'number of initial members (by default the seed decides)')
    .option('--clients <number>', 'number of clients (by default the seed decides)')
    .option(
      '--workload <name>',
      `${Object.keys(simulatedWorkloads).join(', ')}; all: the seed chooses several`,
      ALL,
    )
    .option(
      '--faults <list>',
      `all, or some of ${SIMULATED_GROUPS.join(',')} ` +
        '(by default all, but pause-holder only for your own workload)',
    )
    .option(
      '--extras <list>',
      `additional faults: ${EXTRAS.join(', ')}, or none (by default the seed decides)`,
    );
}

export function overridesOf(flags: SimulationFlags): RunOverrides {
  const { workload } = flags;
  if (workload !== ALL) oneOf('--workload', workload, { ...simulatedWorkloads, [ALL]: undefined });
  return {
    faultsMs: durationOption('--time', flags.time),
    nodes: upTo(MAX_NODES, '--nodes', flags.nodes),
    clients: upTo(MAX_CLIENTS, '--clients', flags.clients),
    workload: workload === ALL ? undefined : workload,
    faults: flags.faults === undefined ? undefined : groupsOf(flags.faults, SIMULATED_GROUPS),
    extras: flags.extras === undefined ? undefined : extrasOf(flags.extras),
  };
}

function extrasOf(list: string): readonly Extra[] {
  if (list === NONE) return [];
  const known = Object.fromEntries(EXTRAS.map((extra) => [extra, extra]));
  return list.split(',').map((name) => oneOf('--extras', name, known));
}

function upTo(max: number, option: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const value = numberOption(option, text);
  if (value > max) throw usageError(`${option} takes up to ${max}, not ${value}`);
  return value;
}

/** The command that repeats a saved run, with its path quoted where a shell needs that. */
export function replayFileCommand(path: string): string {
  return `npx jepsen-lite replay ${shellWord(path)}`;
}

/** The command that repeats the run of a seed. */
export function replayCommand(seed: number, flags: SimulationFlags): string {
  const parts = [
    ...(flags.time === DEFAULT_TIME ? [] : ['--time', flags.time]),
    ...(flags.nodes === undefined ? [] : ['--nodes', flags.nodes]),
    ...(flags.clients === undefined ? [] : ['--clients', flags.clients]),
    ...(flags.workload === ALL ? [] : ['--workload', flags.workload]),
    ...(flags.faults === undefined ? [] : ['--faults', shellWord(flags.faults)]),
    ...(flags.extras === undefined ? [] : ['--extras', flags.extras]),
  ];
  return ['npx jepsen-lite replay --seed', seed, ...parts].join(' ');
}

/** Parses seeds as `--seeds` takes them. */
export function seedsOption(option: string, text: string): SeedRange {
  try {
    return parseSeeds(text);
  } catch (error) {
    throw usageError(`${option}: ${messageOf(error)}`);
  }
}
