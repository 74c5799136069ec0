/** Bursts of writes to one key that a program does not await, some across a change of leader. */
import { op } from '../../../src/client/index.ts';
import { below } from '../random-choice.ts';
import type { RunningProgram } from './running-program.ts';

const MAX_REST_MS = 1_500;
const MAX_BURST = 10;
const MAX_GAP_MS = 5;
/** The share of bursts during which leadership is transferred. */
const TRANSFERS = 0.1;

/** Returns a function that records the program's next write. */
function writerOf({ context, program }: RunningProgram): () => Promise<unknown> {
  const { registry, name } = program;
  const key = `status/${name}`;
  let calls = 0;
  const write = async (): Promise<{ output: number; revision: number }> => {
    const number = ++calls;
    const value = String(number);
    const revision =
      context.random() < 0.8
        ? (await registry.put(key, value)).modRevision
        : (await registry.txn().then(op.put(key, value)).commit()).revision;
    return { output: number, revision };
  };
  return () => context.invoke('unawaited', { key, value: name }, write, (one) => one);
}

function transfer(running: RunningProgram): void {
  if (running.context.programs.transfer()) running.note('transfer', {});
}

/** Transfers leadership while one write is in flight. */
export async function writeOverTransfer(running: RunningProgram): Promise<void> {
  const written = writerOf(running)();
  transfer(running);
  await written;
}

export async function writeUnawaited(running: RunningProgram): Promise<void> {
  const { context, program } = running;
  const write = writerOf(running);
  while (running.isWorking) {
    const size = 2 + below(context, MAX_BURST - 1);
    const transferAt = context.random() < TRANSFERS ? below(context, size / 2) : -1;
    for (let i = 0; i < size && running.isWorking; i++) {
      running.inBackground(write());
      if (i === transferAt) transfer(running);
      if (context.random() < 0.8) await program.pause(context.random() * MAX_GAP_MS);
    }
    await program.pause(context.random() * MAX_REST_MS);
  }
}
