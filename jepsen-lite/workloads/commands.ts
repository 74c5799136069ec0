/**
 * Commands to a state machine that cannot distinguish a retry from a new command, as may be true of
 * a user's machine. The registry deduplicates retries, which would hide a node that applies a
 * command twice.
 */
import { append } from '../checkers/append.ts';
import { snapshotHash } from '../simulation/application.ts';
import type { RecordingContext } from '../simulation/recorder.ts';
import { machineClient, type MachineClient } from '../user/machine-client.ts';
import { pick } from './random-choice.ts';
import { bytesOf, ListsMachine, valueOf, type AppendCommand } from './lists-machine.ts';
import type { CreateWorkload } from './workload.ts';

const NAMES = ['commands/0', 'commands/1', 'commands/2'];
const MAX_PAUSE_MS = 30;
const CALL_TIMEOUT_MS = 2_000;

export const commandsWorkload: CreateWorkload = () => {
  let appended = 0;
  return {
    name: 'commands',
    promise: 'a command to your own state machine is applied at most once',
    checkers: [append],
    application: () => {
      const stateMachine = new ListsMachine();
      return { stateMachine, hash: () => snapshotHash(stateMachine) };
    },
    async run(context: RecordingContext, number) {
      const client = machineClient(context, number, CALL_TIMEOUT_MS);
      while (!client.stopped()) {
        const name = pick(client, NAMES);
        if (client.random() < 0.75) await appendTo(client, { name, element: appended++ });
        else await read(client, name);
        await client.pause(client.random() * MAX_PAUSE_MS);
      }
    },
    async finish(context: RecordingContext) {
      const client = machineClient(context, 0, CALL_TIMEOUT_MS);
      for (const name of NAMES) {
        await appendTo(client, { name, element: appended++ });
        await read(client, name);
      }
    },
  };
};

async function appendTo(client: MachineClient, command: AppendCommand): Promise<void> {
  const { name: key, element: value } = command;
  await client.invoke('append', { key, value }, () => client.propose(bytesOf(command)));
}

async function read(client: MachineClient, name: string): Promise<void> {
  const asked = bytesOf(name);
  await client.invoke('read', { key: name }, () => client.query(asked), listIn);
}

function listIn(result: Uint8Array): { readonly output: unknown } {
  return { output: valueOf(result) };
}
