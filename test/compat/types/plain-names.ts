/** Permissions, locks of a session, the status of machines, and the fault kit's test steps. */
import type * as hf from 'holdfast';
import type * as hc from 'holdfast/client';
import * as kit from 'holdfast/jepsen-lite';
import { call, is, some } from './options.ts';

const node = some<hf.HoldfastNode>();
const { registry } = node;

const power: hc.ClusterPermission = 'admin';
const permission: hc.Permission = { kind: 'queues', to: ['read', 'write'], prefix: 'mails' };
is<readonly hc.Permission[]>([power, permission]);
await registry.access.enableAuth(call);
await registry.access.disableAuth(call);
is<hc.RegistryRecord | undefined>(await registry.removeTtl('k', call));
is<readonly hc.LockQueueEntry[]>(await registry.lockQueue('l'));
const terms: hc.SessionLockOptions = { try: true, wait: '1s', metadata: '', lockDelay: '1s' };
const shared: hc.SessionLockOptions = { mode: 'shared', limit: 2, permits: 1, ...call };
is<hc.Lock>(await some<hc.Session>().lock('l', { ...terms, ...shared }));

node.backup({ allowDiverged: true });
is<readonly string[] | undefined>((await node.verify({ from: 'a' })).members[0]!.unserved);
is<string | undefined>(node.status().machineFault);
is<boolean | undefined>(node.status().machines![0]!.migrationFailed);
const imported = some<hf.EtcdImport>();
is<readonly (number | undefined)[]>([
  imported.raisedLimits?.maxValueBytes,
  imported.maxCommandBytes,
]);

const faults: readonly kit.SimulatedGroup[] = ['kill', 'pause-holder'];
const test: kit.RegistryTest<{ count: number }> = {
  setup: () => ({ count: 0 }),
  workload: async (client, row) => void (row.count = await client.registry.increment('k')),
  check: () => undefined,
};
const choice: kit.SimulateChoice = { seeds: 1, clocks: 'bad', faults };
const options: kit.SimulateRegistryOptions<{ count: number }> = { ...test, ...choice };
is<readonly string[] | undefined>((await kit.simulate(options)).warnings);
is<kit.TestSteps<Parameters<typeof test.workload>[0], { count: number }>>(test);
