/** The user's code in the process of a simulated node, such as a handler of effects. */
import { clientOn } from '../../src/client/client-on-route.ts';
import { registrySettings } from '../../src/client/values/settings.ts';
import type { LocalDefinition, LocalMachine } from '../../src/embed/index.ts';
import type { LeadershipFeed } from '../../src/embed/leadership-feed.ts';
import type { RaftNode } from '../../src/node/index.ts';
import { RegistryStateMachine } from '../../src/registry/index.ts';
import type { TimerSource } from '../../src/system/index.ts';
import type { Application, OpenClientChannel } from './application.ts';
import { routeTo } from './own-route.ts';
import type { SimulatedProcess } from './process-clock.ts';
import type { World } from './world.ts';

/** The part of an embedded node that a program may use. */
export interface ProgramNode {
  machine<Calls>(definition: LocalDefinition<Calls>): Calls;
  pause(ms: number): Promise<void>;
}

/** A user's program, called at each start of each node. Its timers end with the node's process. */
export type NodeProgram = (node: ProgramNode) => void;

interface Host {
  readonly raft: Pick<RaftNode, 'status'>;
  readonly id: string;
  readonly incarnation: SimulatedProcess;
  readonly application: Application;
  readonly openChannel: OpenClientChannel | undefined;
}

export function runProgram(
  program: NodeProgram,
  { id, raft, incarnation, application: { stateMachine }, openChannel }: Host,
  terms: LeadershipFeed,
  world: World,
): void {
  if (openChannel === undefined || !(stateMachine instanceof RegistryStateMachine)) {
    throw new TypeError('a program needs a node with the registry');
  }
  const timers = timersOf(incarnation, world);
  const environment = {
    now: () => incarnation.now(),
    date: () => incarnation.date(),
    random: () => incarnation.random(),
    randomBytes: (count: number) => incarnation.randomBytes(count),
    ...timers,
  };
  const settings = registrySettings({});
  const node = { id, address: raft.status().address };
  const route = routeTo(node, (events) => openChannel(events), { environment, settings });
  const { registry } = clientOn(route, environment, settings);
  const local = (name: string): LocalMachine => ({
    status: () => raft.status(),
    guest: () => stateMachine.view.machineOf(name),
    leaderships: (options) => terms.read(options),
    // The hook is never called: simulated nodes crash, and never stop gracefully.
    beforeStop: () => () => {},
    warn: (text) => incarnation.log('warn', text),
    isServed: () => stateMachine.view.serves(name),
    timers,
  });
  program({
    machine: ({ name = '', callsOn }) =>
      registry.machine({ name, callsOver: (raw) => callsOn(raw, local(name)) }),
    pause: (ms) => new Promise((resolve) => timers.setTimer(ms, resolve)),
  });
}

/**
 * Returns timers that make the simulation run promise callbacks when they fire. Unlike the node
 * itself, a program awaits timers.
 */
function timersOf(incarnation: SimulatedProcess, world: World): TimerSource {
  const waking = (callback: () => void) => (): void => {
    world.wake();
    callback();
  };
  const setTimer: TimerSource['setTimer'] = (ms, callback) =>
    incarnation.setTimer(ms, waking(callback));
  return {
    setTimer,
    setDeadline: setTimer,
    defer: (callback) => incarnation.defer(waking(callback)),
  };
}
