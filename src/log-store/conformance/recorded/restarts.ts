/**
 * A kill, a restart, and then a power cut. The restarted store finds data that are only in the page
 * cache. Its node treats them as durable, so they must survive the power cut.
 */
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize } from 'node:v8';
import { messageOf } from '../../../base/index.ts';
import { DiskModel } from '../disk/disk-model.ts';
import { keyOf, writeImage, type Image } from '../disk/image.ts';
import { joinTraces } from '../disk/join-traces.ts';
import type { TraceEvent } from '../disk/trace.ts';
import { contentOf, difference, type Model } from '../model.ts';
import type { DurableStoreOptions } from '../options.ts';
import type { Rig } from '../rig.ts';
import { crashText, type Crash, type CrashPoints } from './crash-points.ts';
import type { RestartMark } from './recorded-child.ts';
import { startChild, traceOf } from './recording.ts';
import { inBatches, sample } from './sampling.ts';

interface Kill {
  /** A power cut at the moment of the kill. Its image shows which changes were not synced. */
  readonly crash: Crash;
  readonly run: CrashPoints;
}

interface PowerCut {
  readonly text: string;
  readonly image: Image;
  /**
   * The path of a serialized `Model`: the content that the store must have after this power cut.
   */
  readonly file: string;
}

/** Chooses kills just before a sync, when a store has the most unsynced data. */
function chooseKills(runs: readonly CrashPoints[], limit: number): Kill[] {
  const candidates = runs.map(({ crashes, events }) => ({
    crashes: crashes.filter(({ type, isPartial, image, position }) => {
      const next = events[position]!;
      const isBeforeSync = next.type === 'call' && next.name.endsWith('sync');
      return type === 'power' && !isPartial && isBeforeSync && image.lost.length > 0;
    }),
    isRequired: () => false,
  }));
  return sample(candidates, limit).map((crashes) => {
    const crash = crashes.at(-1)!;
    return { crash, run: runs.find((run) => run.crashes.includes(crash))! };
  });
}

function diskAt({ crash, run }: Kill, later: readonly TraceEvent[] = []): DiskModel {
  const disk = new DiskModel([...run.events, ...later]);
  for (const event of run.events.slice(0, crash.position)) disk.follow(event);
  return disk;
}

/** Returns a power cut for each moment at which the restarted store has reported its content. */
function powerCutsAfter(kill: Kill, restarted: readonly TraceEvent[]): PowerCut[] {
  const { crash, run } = kill;
  const later = joinTraces(run.events.slice(0, crash.position), restarted);
  const disk = diskAt(kill, later);
  const killed = crashText({ ...crash, type: 'kill', image: { ...crash.image, lost: [] } });
  const cuts: PowerCut[] = [];
  for (const event of later) {
    disk.follow(event);
    if (event.type !== 'mark') continue;
    const mark = JSON.parse(event.text) as RestartMark;
    if (mark.type === 'violation') throw new Error(`${killed}; then restarted: ${mark.message}`);
    const image = disk.afterPowerCut();
    if (keyOf(image) === keyOf(disk.afterKill())) continue;
    const lost = `with changes that were not synced in ${image.lost.join(', ')}`;
    const powerCut = `power cut after ${mark.after} had resolved`;
    const text = `${killed}; then restarted, and ${powerCut}, ${lost}`;
    cuts.push({ text, image, file: mark.file });
  }
  return cuts;
}

async function keepsContent(rig: Rig, { text, image, file }: PowerCut): Promise<void> {
  const directory = rig.shared();
  writeImage(image, directory);
  try {
    const store = await rig.open(directory);
    const found = difference(await contentOf(store), deserialize(readFileSync(file)) as Model);
    await store.close();
    if (found !== undefined) throw new Error(found);
  } catch (error) {
    throw new Error(`${text}: ${messageOf(error)}`, { cause: error });
  }
}

export async function survivesRestarts(
  rig: Rig,
  options: DurableStoreOptions,
  runs: readonly CrashPoints[],
  limit: number,
): Promise<void> {
  const kills = chooseKills(runs, limit);
  if (kills.length === 0) return;
  const home = rig.directory();
  for (const [number, kill] of kills.entries()) {
    const directory = join(home, String(number));
    mkdirSync(directory);
    writeImage(diskAt(kill).afterKill(), directory);
  }
  const traces = await traceOf(startChild(options, { type: 'restart' }, home), home);
  const cuts = traces.flatMap((events, number) => powerCutsAfter(kills[number]!, events));
  await inBatches(cuts, (powerCut) => keepsContent(rig, powerCut));
}
