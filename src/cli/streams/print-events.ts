/** Prints what a watch yields, for the commands that run until Ctrl-C. */
import { outputTaken } from '../output.ts';

/** Returns a signal that SIGINT or SIGTERM aborts. A second one ends the process as usual. */
export function listenForInterrupt(): Disposable & { readonly signal: AbortSignal } {
  const controller = new AbortController();
  const stop = (): void => controller.abort();
  process.once('SIGINT', stop).once('SIGTERM', stop);
  return {
    signal: controller.signal,
    [Symbol.dispose]: () => void process.off('SIGINT', stop).off('SIGTERM', stop),
  };
}

/** Prints at the reader's pace, until `count` is reached or the process is asked to stop. */
export async function printEvents<Event>(
  open: (signal: AbortSignal) => AsyncIterable<Event>,
  print: (event: Event) => unknown,
  count: number = Infinity,
): Promise<void> {
  using interrupt = listenForInterrupt();
  let left = count;
  try {
    for await (const event of open(interrupt.signal)) {
      await print(event);
      await outputTaken();
      if (--left <= 0) break;
    }
  } catch (error) {
    if (!interrupt.signal.aborted) throw error;
  }
}
