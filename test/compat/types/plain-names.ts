/** The names that took the place of earlier ones, and the additions that came with them. */
import * as hf from 'holdfast';
import type * as hc from 'holdfast/client';
import * as kit from 'holdfast/jepsen-lite';
import { call, is, some } from './options.ts';

const node = some<hf.HoldfastNode>();
const { registry } = node;

const power: hc.ClusterPermission = some<hc.Power>();
const permission: hc.Permission = { kind: 'queues', to: ['read', 'write'], prefix: 'mails' };
is<readonly hc.Right[]>([power, permission]);
await registry.access.enableAuth(call);
await registry.access.disableAuth(call);
is<hc.RegistryRecord | undefined>(await registry.removeTtl('k', call));
is<readonly hc.LockQueueEntry[]>([...(await registry.lockQueue('l')), some<hc.LockPlace>()]);
const terms: hc.SessionLockOptions = { try: true, wait: '1s', metadata: '', lockDelay: '1s' };
const shared: hc.SessionLockOptions = { mode: 'shared', limit: 2, permits: 1, ...call };
is<hc.Lock>(await some<hc.Session>().lock('l', { ...terms, ...shared }));
is<readonly (typeof hf.corruptData)[]>([hf.corruptDataError]);
is<readonly (typeof hf.unusablePlace)[]>([hf.dataDirectoryError]);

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
