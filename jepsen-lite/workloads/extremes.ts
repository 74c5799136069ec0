/**
 * The `set` workload, plus one client whose few requests exceed a node's resources: a transaction
 * far beyond the size limit, and a burst of small commands that each make a state machine grow.
 */
import { branches, HoldfastError, op } from '../../src/client/index.ts';
import { defineStateMachine, StateMap } from '../../src/machine/index.ts';
import { GUEST } from '../../src/registry/index.ts';
import type { RecordingContext } from '../simulation/recorder.ts';
import { STARTUP_ATTEMPTS, whenActive } from './machine-activation.ts';
import { setWorkload } from './set.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

/**
 * The size of the oversized transaction. The permissions that this many deletes require do not fit
 * on the stack, even of a worker thread.
 */
const DELETES = { groups: 30, each: 10_000 };
/**
 * The documents of one burst. Together they take several times the memory that the extra `memory`
 * gives a node.
 */
const DOCUMENTS = { count: 200, bytes: 12_000 };
const ROUNDS = 3;
const MAX_PAUSE_MS = 1_500;

const documents = defineStateMachine({
  name: 'documents',
  state: () => ({ all: new StateMap<number, string>() }),
  apply({ all }, id: number | null): void {
    if (id === null) all.clear();
    else all.set(id, 'x'.repeat(DOCUMENTS.bytes));
  },
});

export const extremesWorkload: CreateWorkload = (first) => {
  const ordinary = setWorkload(first);
  return {
    ...ordinary,
    name: 'extremes',
    promise: 'no request stops a node, and an acknowledged element is never lost',
    machines: { documents },
    async setup(context) {
      await whenActive(context, { documents }, STARTUP_ATTEMPTS);
      await closeAccess(context).catch(ignoreOurs);
    },
    run: (context: RecordingContext, client) =>
      client === 0 ? overdo(context) : ordinary.run(context, client),
    async finish(context) {
      await clear(context);
      await ordinary.finish?.(context);
    },
  };
};

/**
 * Enables authentication. This restricts only the first client, which acts as a guest: the other
 * clients have a node's full permissions.
 */
async function closeAccess({ registry: { access } }: WorkloadContext): Promise<void> {
  await access.addRole('guests');
  await access.grant('guests', { kind: 'machines', prefix: '', to: 'write' });
  await access.grant('guests', 'admin');
  await access.enableAuth({ guestRoles: ['guests'] });
}

async function overdo(context: RecordingContext): Promise<void> {
  context.actAs({ id: GUEST });
  const machine = context.machine(documents);
  for (let round = 0; round < ROUNDS && !context.stopped(); round++) {
    await context.pause(context.random() * MAX_PAUSE_MS);
    const ids = Array.from({ length: DOCUMENTS.count }, (_, id) => id);
    await Promise.all(ids.map((id) => machine.propose(id).catch(ignoreOurs)));
    await clear(context);
    if (round === 0) await deleteVeryMany(context);
  }
}

async function deleteVeryMany({ registry }: WorkloadContext): Promise<void> {
  const group = Array.from({ length: DELETES.each }, () => op.delete('d'));
  let deletes = branches().then(...group);
  for (let i = 1; i < DELETES.groups; i++) deletes = deletes.then(...group);
  await registry.txn().then(op.txn(deletes)).commit().catch(ignoreOurs);
}

async function clear(context: WorkloadContext): Promise<void> {
  await context.machine(documents).propose(null).catch(ignoreOurs);
}

/**
 * Ignores any `HoldfastError`: the oversized requests may fail in any way. The simulation reports a
 * node that crashes on one.
 */
function ignoreOurs(error: unknown): void {
  if (!(error instanceof HoldfastError)) throw error;
}
