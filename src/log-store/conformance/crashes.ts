/**
 * Checks what a store holds after its process was killed, and that only one process can open it.
 */
import assert from 'node:assert/strict';
import { messageOf } from '../../base/index.ts';
import { Child } from './child.ts';
import { crashScript, type Script } from './crash-script.ts';
import { assertModel } from './model.ts';
import type { DurableStoreOptions } from './options.ts';
import { assertLog, assertRejects, entries, type Define, type Rig } from './rig.ts';

/**
 * Returns how many operations of the script `directory` holds. It must be at least `acknowledged`
 * and at most `begun`, and no operation may be partly applied.
 */
async function operationsHeld(
  rig: Rig,
  directory: string,
  script: Script,
  acknowledged: number,
  begun: number,
): Promise<number> {
  const { store, recovered } = await rig.recover(directory).catch((error: unknown) => {
    const moment = `killed after ${acknowledged} operations, of ${begun} begun`;
    throw new Error(`${moment}: the store does not open: ${messageOf(error)}`, { cause: error });
  });
  const faults: unknown[] = [];
  for (let held = begun; held >= acknowledged; held--) {
    try {
      await assertModel(store, script.states[held]!);
      if (held > 0) assert.equal(recovered.storeId, 'child', '`open` lost the stored `storeId`');
      await store.close();
      return held;
    } catch (error) {
      faults.push(error);
    }
  }
  throw new Error(
    `${acknowledged} operations acknowledged, ${begun} begun, but after the kill the store has ` +
      'lost an acknowledged one, or holds part of one. Compared with the state after all that ' +
      `were begun: ${messageOf(faults[0])}`,
    { cause: faults[0] },
  );
}

async function survivesKills(
  rig: Rig,
  options: DurableStoreOptions,
  seed: number,
  rounds: number,
): Promise<void> {
  const directory = rig.shared();
  const script = crashScript(seed, rounds - 1);
  let held = 0;
  while (held < rounds) {
    const child = new Child(options, {
      type: 'work',
      directory,
      seed,
      count: rounds - 1,
      from: held,
    });
    // Lets one operation finish and kills the child during the next. After the last operation the
    // child kills itself.
    await child.waitForLine(`begin ${held + 2}`);
    await child.kill();
    // Use the child's last report: a fast store may have run further operations before the kill.
    const { done, begun } = await child.progress();
    held = await operationsHeld(rig, directory, script, done, begun);
  }
}

async function rejectsTheSecond(rig: Rig, options: DurableStoreOptions): Promise<void> {
  const directory = rig.shared();
  const child = new Child(options, { type: 'hold', directory });
  try {
    assert.equal(await child.line(), 'open');
    await assertRejects('data-in-use', rig.open(directory), '`open` while another process has it');
    const store = rig.create(directory);
    await assertRejects('data-in-use', store.destroy(), '`destroy` while another process has it');
  } finally {
    await child.kill();
  }
  const first = await rig.open(directory);
  await assertRejects('data-in-use', first.open({ newStoreId: 'x' }));
  await assertRejects('data-in-use', rig.open(directory), '`open` while another object has it');
  await first.storeEntries(entries(1, 1));
  await first.close();
  await assertLog(await rig.open(directory), entries(1, 1));
}

export function defineCrashes(define: Define, options: DurableStoreOptions, long: boolean): void {
  const rounds = long ? 40 : 6;
  const seeds = long ? [1, 2, 3, 4, 5, 6, 7, 8] : [1];
  define('[LOG-11] a directory is open once, until its process is gone', (rig) =>
    rejectsTheSecond(rig, options),
  );
  define('[LOG-1] [LOG-2] a kill in any write leaves all of it or nothing', async (rig) => {
    for (const seed of seeds) await survivesKills(rig, options, seed, rounds);
  });
}
