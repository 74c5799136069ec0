/** Measures what the first puts cost a cluster that has just started. */
import { setTimeout as sleep } from 'node:timers/promises';
import { keyAt } from '../load/load-spec.ts';
import type { Figures } from '../measure/figures.ts';
import { VALUE_BYTES } from './contestants.ts';
import { contest, stateless, type Family } from './family.ts';
import { etcdAsPeer, systemsOf, type System } from './systems.ts';

const NODES = 3;
const PUTS = 500;
/** The work that follows the first election counts as part of the start. */
const SETTLE_MS = 500;

async function measure(system: System): Promise<Figures> {
  const servers = await system.start(NODES);
  try {
    await sleep(SETTLE_MS);
    const value = new Uint8Array(VALUE_BYTES).fill(97);
    const writer = await servers.writer();
    try {
      const startCpuMs = await servers.cpuMs();
      const began = performance.now();
      for (let i = 0; i < PUTS; i++) await writer.put(keyAt(i), value);
      const wallMs = performance.now() - began;
      return { cpuMs: (await servers.cpuMs()) - startCpuMs, wallMs, startCpuMs };
    } finally {
      await writer.close();
    }
  } finally {
    await servers.stop();
  }
}

export const cold: Family = {
  name: 'cold',
  about: `processor time of three fresh nodes for their first ${PUTS} puts of 256 B, one at a time`,
  columns: [
    { figure: 'cpuMs', title: 'servers ms', digits: 0 },
    { figure: 'wallMs', title: 'wall ms', digits: 0 },
    { figure: 'startCpuMs', title: 'servers ms to start', digits: 0 },
  ],
  headline: 'cpuMs',
  peerOf: etcdAsPeer,
  run: (bench) =>
    contest(
      bench,
      'cold',
      [{ label: `first ${PUTS} puts` }],
      systemsOf(bench).map((system) => stateless(system.name, () => measure(system))),
    ),
};
