/** A machine with a limit that its module reads while it loads. Its clients record no calls. */
import type { MachineTest } from '../../../jepsen-lite/index.ts';
import { defineStateMachine } from '../../../src/index.ts';

const LIMIT = Number(process.env['LIMIT'] ?? 3) + Math.sign(Date.now());
console.log('loaded');

const capped = defineStateMachine({
  state: () => ({ sum: 0 }),
  apply: (state, by: number) => (state.sum = Math.min(LIMIT, state.sum + by)),
});

const test: MachineTest = {
  stateMachine: capped.create,
  harmless: ['Date.now()'],
  async workload(client) {
    const calls = capped.use(client);
    for (; !client.stopped(); await client.pause(10)) await calls.propose(1).catch(() => undefined);
  },
};
export default test;
