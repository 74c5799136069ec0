/** The command machine: manages the user-defined state machines that run beside the registry. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import type { ConnectOptions, StatusReport } from '../../client/index.ts';
import {
  membersIn,
  nodeStatuses,
  checkNoneMissing,
  checkAnyResponded,
  statusesAt,
} from '../status/cluster-status.ts';
import { clientTarget, withClient, type HoldfastCommand } from '../context.ts';
import { rejected } from '../exit.ts';
import { isOld, waitText } from '../machines/machine-notes.ts';
import { printResult } from '../output.ts';
import { agrees } from '../logins/passwords.ts';
import { printList, type ListLayout } from '../streams/print-list.ts';
import { addMachineCalls } from './machine-calls.ts';
import { addMachineLists } from './machine-lists.ts';

type Machine = NonNullable<StatusReport['machines']>[number];

/** A row of `machine list`: a state machine that is active or was dropped. */
interface Listed extends Pick<Machine, 'name' | 'version' | 'bytes' | 'timers' | 'effects'> {
  readonly deadLetters: number;
  readonly oldestEffectMs: number;
  /** The ids of the nodes that have stopped serving the machine, since their results diverged. */
  readonly divergedOn: readonly string[];
  readonly dropped: boolean;
}

const ASK_AGAIN_MS = 100;

/** Returns the statuses of the nodes that respond, highest applied index first. */
async function statusesOf(target: ConnectOptions): Promise<readonly StatusReport[]> {
  const statuses = await nodeStatuses(target);
  checkAnyResponded(statuses);
  const reached = statuses.flatMap(({ status }) => status ?? []);
  return reached.toSorted((a, b) => b.appliedIndex - a.appliedIndex);
}

function listedIn(statuses: readonly StatusReport[]): readonly Listed[] {
  const { machines = [], droppedMachines = [] } = statuses[0]!;
  const used = machines
    .filter(({ version }) => version > 0)
    .map(({ name, version, bytes, timers, effects, deadLetters = 0, oldestEffectMs = 0 }) => {
      const divergedOn = statuses
        .filter((status) => status.machines?.some((one) => one.name === name && one.divergedAt))
        .map(({ id }) => id);
      const work = { timers, effects, deadLetters, oldestEffectMs };
      return { name, version, bytes, ...work, divergedOn, dropped: false };
    });
  const work = { timers: 0, effects: 0, deadLetters: 0, oldestEffectMs: 0 };
  const nothing = { version: 0, bytes: 0, ...work, divergedOn: [] };
  return [...used, ...droppedMachines.map(({ name }) => ({ name, ...nothing, dropped: true }))];
}

const MACHINES: ListLayout<Listed> = {
  json: (machine) => machine,
  lines: (machine) => {
    const { name, version, bytes, timers, effects, deadLetters, divergedOn } = machine;
    if (machine.dropped) return [[name, 'dropped']];
    const held = [`bytes=${bytes}`, `timers=${timers}`, `effects=${effects}`];
    const problems = [
      ...(deadLetters > 0 ? [`dead-letters=${deadLetters}`] : []),
      ...(isOld(machine) ? [`oldest-effect=${waitText(machine)}`] : []),
      ...(divergedOn.length > 0 ? [`diverged=${divergedOn.join(',')}`] : []),
    ];
    return [[name, `version=${version}`, ...held, ...problems]];
  },
  columns: [
    'name',
    'version',
    'bytes',
    'timers',
    'effects',
    'oldest effect',
    'dead letters',
    'diverged on',
  ],
  rows: (machine) => {
    const { name, version, bytes, timers, effects, deadLetters, divergedOn } = machine;
    if (machine.dropped) return [[name, 'dropped']];
    const problems = [
      effects > 0 ? waitText(machine) : null,
      deadLetters,
      divergedOn.join(',') || null,
    ];
    return [[name, version, bytes, timers, effects, ...problems]];
  },
};

function addList(machine: HoldfastCommand): void {
  machine
    .command('list')
    .alias('ls')
    .description('list the active state machines with their sizes, and the dropped ones')
    .examples('holdfast machine list -w table')
    .action(async (_flags: object, command: Command) => {
      const { format, target } = await clientTarget(command);
      await printList(format, listedIn(await statusesOf(target)), MACHINES);
    });
}

/**
 * Prints the state, timers and effects that dropping the machine would delete, and asks for
 * confirmation.
 */
async function agreesToLose(target: ConnectOptions, name: string): Promise<boolean> {
  const { machines = [] } = (await statusesOf(target))[0]!;
  const machine = machines.find((one) => one.name === name && one.version > 0);
  // The machine is not active, so skip the confirmation: the cluster will reject the drop, and
  // report why.
  if (machine === undefined) return true;
  const { bytes, timers, effects } = machine;
  const held = [
    counted(bytes, 'byte of state', 'bytes of state'),
    counted(timers, 'timer', 'timers'),
    counted(effects, 'pending side effect', 'pending side effects'),
  ];
  process.stderr.write(
    `Machine ${name} will be deleted permanently: ${held.join(', ')}.\nIts name cannot be ` +
      'reused. Keys that it has written are kept.\n',
  );
  return await agrees('Drop it? [y/N] ');
}

function counted(count: number, one: string, many: string): string {
  return `${count} ${count === 1 ? one : many}`;
}

/** Returns a message for each member that may still need the dropped machine's code to restart. */
async function membersNeedingCode(
  target: ConnectOptions,
  name: string,
): Promise<readonly string[]> {
  const members = membersIn(await statusesAt(target));
  const endpoints = members.map(({ endpoint }) => endpoint);
  const statuses = await statusesAt(target, endpoints);
  return statuses.flatMap(({ status, error }, i) => {
    const { id } = members[i]!;
    if (status === undefined)
      return [`${id} does not respond (${error}), and may need the code of ${name} to start`];
    const dropped = status.droppedMachines?.find((one) => one.name === name);
    return dropped?.isNeeded === false ? [] : [`${id} still needs the code of ${name} to restart`];
  });
}

async function waitForMembers(target: ConnectOptions, name: string, waitMs: number): Promise<void> {
  const end = performance.now() + waitMs;
  let left = await membersNeedingCode(target, name);
  while (left.length > 0 && performance.now() < end) {
    await sleep(ASK_AGAIN_MS);
    left = await membersNeedingCode(target, name);
  }
  const until = 'until its log says that it can start without that state machine';
  const remedy = `the drop is done, but keep that code on such a node ${until}`;
  if (left.length > 0) checkNoneMissing([...left, remedy]);
}

function addDrop(machine: HoldfastCommand): void {
  machine
    .command('drop <machine>')
    .description('remove a machine permanently, with its state, timers and pending effects')
    .option('--yes', 'do not ask for confirmation')
    .notes(`
Keys that the machine has written are kept. The machine's name cannot be reused. The command waits
until each node can be started without the machine, in any order. Exit code: 4 when a member does
not reach that point within --timeout; the machine is still dropped.`)
    .examples('holdfast machine drop orders', 'holdfast machine drop orders --yes')
    .action(async (name: string, { yes }: { yes?: true }, command: Command) => {
      const { target } = await clientTarget(command);
      if (yes !== true && !(await agreesToLose(target, name))) {
        throw rejected('aborted', `${name} was not dropped; pass --yes to skip the confirmation`);
      }
      await withClient(command, async ({ client, format, timeoutMs }) => {
        await client.registry.dropMachine(name);
        printResult(format, { machine: name, dropped: true }, 'OK');
        await waitForMembers(target, name, timeoutMs);
      });
    });
}

function addResetDate(machine: HoldfastCommand): void {
  machine
    .command('reset-date')
    .description("reset the date of all state machines to the leader's clock")
    .notes(`
The date of state machines never goes backwards by itself. So after a leader's clock was far ahead,
the date stops and schedules do not run. This command ends that wait. Scheduled runs that happened
early are repeated on their proper dates, and postponed timers are tried immediately. The clocks of
the leader and of this computer must agree within a minute.`)
    .examples('holdfast machine reset-date')
    .clientAction(async ({ client, format }) => {
      await client.registry.resetMachineDate();
      printResult(format, { reset: true }, 'OK');
    });
}

export function addMachineCommands(program: HoldfastCommand): void {
  const machine = program
    .command('machine')
    .description('inspect and manage the user-defined state machines that the nodes run');
  addList(machine);
  addMachineLists(machine);
  addMachineCalls(machine);
  addResetDate(machine);
  addDrop(machine);
}
