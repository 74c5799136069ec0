/** The `jepsen-lite` program with its commands. */
import { Command } from 'commander';

type Add = (program: Command) => void;

/** A lazy loader for each command, in the order in which the help lists them. */
const COMMANDS: Readonly<Record<string, () => Promise<Add>>> = {
  simulate: async () => (await import('./commands/simulate.ts')).addSimulateCommand,
  replay: async () => (await import('./commands/replay.ts')).addReplayCommand,
  replicas: async () => (await import('./commands/replicas.ts')).addReplicasCommand,
  'one-machine': async () => (await import('./commands/one-machine.ts')).addOneMachineCommand,
  real: async () => (await import('./commands/real.ts')).addRealCommand,
  run: async () => (await import('./commands/run.ts')).addRunCommand,
  'crash-images': async () => (await import('./commands/crash-images.ts')).addCrashImagesCommand,
  explore: async () => (await import('./commands/explore.ts')).addExploreCommand,
  check: async () => (await import('./commands/check.ts')).addCheckCommand,
  mutants: async () => (await import('./commands/mutants.ts')).addMutantsCommand,
};

/**
 * Builds the program. To start faster, it loads only the command that `args` names, or all if they
 * name none.
 */
export async function createProgram(args: readonly string[] = []): Promise<Command> {
  const program = new Command('jepsen-lite')
    .description('Fault injection: runs clusters under faults and checks their histories.')
    .option('-w, --write-out <format>', 'simple or json', 'simple')
    .configureHelp({ showGlobalOptions: true })
    .addHelpText(
      'after',
      `
Exit codes: 0 passed; 1 a violation was found; 2 bad usage; 3 inconclusive.`,
    );
  const named = args.find((arg) => Object.hasOwn(COMMANDS, arg));
  const wanted = named === undefined ? Object.keys(COMMANDS) : [named];
  for (const add of await Promise.all(wanted.map((name) => COMMANDS[name]!()))) add(program);
  return program;
}
