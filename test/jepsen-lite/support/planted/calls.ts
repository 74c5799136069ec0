/** What clients do with the planted machines: each command adds a number to a job. */
import type { MachineClient, MachineTest } from '../../../../jepsen-lite/index.ts';
import type { StateMachineDefinition } from '../../../../src/index.ts';

export interface Add {
  readonly id: string;
  readonly by: number;
}

type Machine<R> = StateMachineDefinition<Add, R, unknown, unknown, never>;

export function testOf<R>(machine: Machine<R>): MachineTest {
  return {
    stateMachine: machine.create,
    async workload(client: MachineClient) {
      const calls = machine.use(client);
      for (; !client.stopped(); await client.pause(10)) {
        const id = `j${Math.floor(6 * client.random())}`;
        const command = { id, by: 1 + Math.floor(9 * client.random()) };
        const responded = ({ result }: { readonly result: R }) => ({ output: result });
        await client.invoke('add', { value: command }, () => calls.propose(command), responded);
      }
    },
  };
}
