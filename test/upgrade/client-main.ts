/**
 * A process of clients that use one release of the package, by its entry point. It follows the
 * commands of its parent, writes a history file for each workload, and ends with its parent.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Recorder, RecordingContext } from '../../jepsen-lite/real/recorder.ts';
import { HistoryWriter } from '../../jepsen-lite/history/write.ts';
import type { Workload } from '../../jepsen-lite/workloads/workload.ts';
import { HoldfastError, type connect, type HoldfastClient } from '../../src/client/index.ts';
import {
  historyFile,
  type Access,
  type ClientSettings,
  type FromClients,
  type ToClients,
} from './client-messages.ts';
import { workloadsOf } from './load.ts';
import { pause } from './pace.ts';

/** The number of clients of each workload in each process. */
const CLIENTS = 2;
/** The factor for the pauses of workloads, so that two cores suffice for all processes. */
const PACE = 4;

interface ClientEntry {
  readonly connect: typeof connect;
  readonly HoldfastError: typeof HoldfastError;
}

const settings = JSON.parse(process.argv[2] ?? '') as ClientSettings;
const release = (await import(settings.entry)) as ClientEntry;
// Workloads test for this build's `HoldfastError`, but another release throws its own class. If the
// class is the same, `instanceof` stays unchanged, since the package itself relies on it.
if (release.HoldfastError !== HoldfastError) {
  Object.defineProperty(HoldfastError, Symbol.hasInstance, {
    value: (error: unknown) => error instanceof release.HoldfastError,
  });
}

const opened: HoldfastClient[] = [];
const accesses = new Map<number, (output: number | boolean | null) => void>();
let accessCount = 0;
let isStopped = false;

function send(message: FromClients): void {
  process.send?.(message);
}

function access(what: Access): Promise<number | boolean | null> {
  const id = accessCount++;
  send({ type: 'access', id, ...what });
  return new Promise((resolve) => accesses.set(id, resolve));
}

/** `at` selects the first endpoint, so that every node has clients of every release. */
async function contextOf(recorder: Recorder, at: number): Promise<RecordingContext> {
  const { endpoints: all, clusterName } = settings;
  const home = at % all.length;
  const endpoints = [...all.slice(home), ...all.slice(0, home)];
  const client = await release.connect({ endpoints, clusterName });
  opened.push(client);
  return new RecordingContext({
    recorder,
    client: {
      registry: client.registry,
      machine: (definition) => client.machine(definition),
      pause: (ms) => (isStopped ? sleep(ms) : pause(ms)),
    },
    node: endpoints[0]!,
    random: Math.random,
    pace: () => (isStopped ? 1 : PACE),
    stopped: () => isStopped,
  });
}

interface Running {
  readonly workload: Workload;
  readonly recorder: Recorder;
  readonly contexts: readonly RecordingContext[];
}

async function prepare(workload: Workload, position: number): Promise<Running> {
  const recorder = new Recorder(BigInt(settings.beganNs));
  const contexts: RecordingContext[] = [];
  for (let client = 0; client < CLIENTS; client++) {
    contexts.push(await contextOf(recorder, settings.number + position + client));
  }
  return { workload, recorder, contexts };
}

/** Each workload is finished once, by the processes in turn. */
async function finish(running: readonly Running[]): Promise<void> {
  const mine = running.filter((_, i) => i % settings.processes === settings.number);
  await Promise.all(mine.map(async ({ workload, contexts }) => workload.finish?.(contexts[0]!)));
  for (const { workload, recorder } of running) {
    const path = historyFile(settings.directory, workload.name, settings.number);
    await using writer = await HistoryWriter.create(path);
    for (const operation of recorder.history()) writer.write(operation);
  }
  await Promise.all(opened.map((client) => client.close()));
}

function failed(error: unknown): void {
  send({ type: 'failed', message: error instanceof Error ? (error.stack ?? '') : String(error) });
}

async function main(): Promise<void> {
  const workloads = workloadsOf(settings.number, access);
  const running = await Promise.all(workloads.map(prepare));
  process.on('message', (message: ToClients) => {
    if (message.type === 'accessed') {
      accesses.get(message.id)?.(message.output);
      accesses.delete(message.id);
    } else if (message.type === 'stop') {
      isStopped = true;
    } else {
      finish(running).then(() => send({ type: 'finished' }), failed);
    }
  });
  send({ type: 'running' });
  await Promise.all(
    running.flatMap(({ workload, contexts }) =>
      contexts.map((context, client) => workload.run(context, client)),
    ),
  );
  send({ type: 'stopped' });
}

process.on('disconnect', () => process.exit());
main().catch(failed);
