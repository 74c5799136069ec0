/** A machine beside the registry, whose results name its code and the active version. */
import type { ClusterClient, ClusterTest } from '../../../jepsen-lite/index.ts';
import { defineStateMachine } from '../../../src/index.ts';

const base = { name: 'versions', state: () => ({}), apply: (_state: object, _by: number) => 0 };
const first = defineStateMachine({ ...base, query: () => 'earlier code' });
const second = defineStateMachine({
  ...base,
  version: 2,
  apply: (_state, _by: number, { version }) => (version >= 2 ? version : 0),
  query: () => 'newer code',
});

async function call({ invoke, machine }: ClusterClient): Promise<void> {
  const calls = machine(second);
  await invoke(
    'query',
    {},
    () => calls.query(),
    (output) => ({ output }),
  );
  await invoke(
    'add',
    {},
    () => calls.propose(1),
    ({ result }) => ({ output: result }),
  );
}

const upgraded: ClusterTest = {
  machines: { versions: second },
  earlier: { machines: { versions: first } },
  async workload(client) {
    for (; !client.stopped(); await client.pause(2)) await call(client);
  },
  finish: call,
};
export default upgraded;
