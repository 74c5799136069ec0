import type { ClientEnvironment } from '../time/environment.ts';

/** A loop that has run this long might outlast the history of its revision. */
const SLOW_LOOP_MS = 1_000;

/**
 * Yields the pages of one revision to a loop of any speed. A quick loop gets each page on demand.
 * For a slow one all remaining pages are read and kept, before their revision is compacted.
 */
export async function* readAhead<Page>(
  pages: AsyncGenerator<Page, void, undefined>,
  environment: ClientEnvironment,
): AsyncGenerator<Page, void, undefined> {
  const ahead: Promise<IteratorResult<Page, void>>[] = [];
  let isOver = false;
  const readNext = (): void => {
    if (isOver) return;
    const next = pages.next();
    ahead.push(next);
    // The loop gets an error when it reaches the page.
    next.then(({ done }) => done === true || readNext()).catch(() => undefined);
  };
  const cancel = environment.setTimer(SLOW_LOOP_MS, readNext);
  try {
    for (;;) {
      const next = await (ahead.shift() ?? pages.next());
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    isOver = true;
    cancel();
  }
}
