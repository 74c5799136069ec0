/** The steps in which nodes stop while the apiserver writes and watches. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Lab } from './lab.ts';
import { forEach, until } from './waits.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
/** Events have no watch cache, so each read of them reaches the store. */
const UNCACHED = '/api/v1/namespaces/default/events?limit=1';
const WRITERS = 4;

interface Outcome {
  readonly failures: readonly string[];
  readonly note: string;
}

/**
 * Writes and reads while `disturb` runs. No confirmed write may be lost, and a watch has to show
 * each once. `progress` resolves after some more writes.
 */
async function underLoad(
  { plane }: Lab,
  name: string,
  disturb: (progress: () => Promise<void>) => Promise<void>,
): Promise<Outcome> {
  const { api } = plane;
  const watch = api.watch(MAPS, (await api.get(MAPS)).metadata.resourceVersion);
  const [confirmed, failures]: [string[], string[]] = [[], []];
  const load = { isOver: false, writes: 0, longestMs: 0 };
  const writers = forEach(WRITERS, async () => {
    while (!load.isOver) {
      const [id, began] = [`${name}-${load.writes++}`, performance.now()];
      try {
        await api.call('POST', MAPS, { metadata: { name: id } });
        confirmed.push(id);
        await api.get(UNCACHED);
      } catch (error) {
        failures.push(String(error));
      }
      load.longestMs = Math.max(load.longestMs, Math.round(performance.now() - began));
      await sleep(50);
    }
  });
  const progress = async (): Promise<void> => {
    const goal = confirmed.length + 10 * WRITERS;
    await until('further writes', () => confirmed.length >= goal);
  };
  try {
    await progress();
    await disturb(progress);
    await progress();
  } finally {
    load.isOver = true;
    await writers;
  }
  const stored = new Set((await api.get(MAPS)).items.map(({ metadata }) => metadata.name));
  const lost = confirmed.filter((id) => !stored.has(id));
  assert.deepEqual(lost, [], 'confirmed writes are lost');
  const seen = (): string[] => watch.events.map(({ object }) => object.metadata.name);
  await until('an event for each write', () => confirmed.every((id) => seen().includes(id)));
  watch.close();
  assert.equal(new Set(seen()).size, seen().length, 'the watch repeats events');
  assert.ok(plane.isUp, 'a program of the control plane has ended');
  const counts = `${confirmed.length} writes, ${failures.length} failed`;
  return { failures, note: `${counts}, the slowest took ${load.longestMs} ms` };
}

/** Requests that are pending at the leader fail, as they do with etcd. */
export async function kill(lab: Lab): Promise<string> {
  const nodes = await lab.running();
  const { note } = await underLoad(lab, 'kill', async (progress) => {
    await nodes.restart(await nodes.leader(), 'SIGKILL', progress);
  });
  return note;
}

export async function roll(lab: Lab): Promise<string> {
  const nodes = await lab.running();
  const { failures, note } = await underLoad(lab, 'roll', async (progress) => {
    for (const id of nodes.cluster.ids) {
      await nodes.restart(id, 'SIGTERM', progress);
      await progress();
    }
  });
  assert.deepEqual(failures, [], 'requests have failed in a rolling restart');
  return note;
}
