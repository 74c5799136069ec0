/** The page on your own code quotes the summary of a failing run as `simulate` words it. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { simulate } from '../../jepsen-lite/index.ts';
import type { StateMachine } from '../../src/index.ts';
import { blocksOf } from './pages.ts';

/** Each replica returns another result, so the first command shows a violation. */
class Random implements StateMachine {
  apply(): Uint8Array {
    return Buffer.from(String(Math.random()));
  }
  query(): Uint8Array {
    return this.apply();
  }
  async *snapshot(): AsyncIterable<Uint8Array> {
    yield this.apply();
  }
  async restore(): Promise<void> {
    // There is no state.
  }
}

/** The labels of the summary's explanatory lines. */
const labelsOf = (summary: string): string[] =>
  summary.split('\n').flatMap((line) => /^(?:the shrunk|to repeat)[^:]*:/.exec(line) ?? []);

test('the page on your own code shows a failing run as it is printed', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-docs-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const page = 'docs/fault-testing/your-own.md';
  const shown = blocksOf(page).find(({ text }) => text.includes(': violation of '));
  const { summary } = await simulate({
    stateMachine: () => new Random(),
    async workload({ propose, pause, stopped }) {
      while (!stopped()) {
        await propose(Buffer.from('a'));
        await pause(10);
      }
    },
    seeds: '1',
    time: '1s',
    nodes: 3,
    shrink: '1s',
    save: folder,
  });
  assert.equal(labelsOf(summary).length, 3, summary);
  assert.deepEqual(labelsOf(shown?.text ?? ''), labelsOf(summary));
});
