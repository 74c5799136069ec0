/** The kit reports common mistakes with locks, and passes the README's program. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInThisContext } from 'node:vm';
import { simulate } from '../../jepsen-lite/index.ts';
import { BODY } from './readme.ts';

/** Each client has two callers of this code. No two of them may print the same line. */
async function warningsOf(code: string): Promise<string> {
  const handle = runInThisContext(`async (registry, console) => { ${code} }`);
  const runs = { seeds: 1, time: '1s', nodes: 3, clients: 2, faults: ['kill'], shrink: 0 } as const;
  const { passed, warnings, summary } = await simulate({
    ...runs,
    setup: (): string[] => [],
    async workload({ registry, invoke, pause, stopped }, lines) {
      const log = (line: string): number => lines.push(line);
      const caller = async (): Promise<void> => {
        while (!stopped()) {
          await invoke('handle', {}, () => handle(registry, { log }));
          await pause(100);
        }
      };
      await Promise.all([caller(), caller()]);
    },
    check: (_, lines) => (new Set(lines).size < lines.length ? 'an update is lost' : undefined),
  });
  assert.ok(passed, summary);
  return warnings?.join('\n') ?? '';
}

test("[KIT-790] the README's program passes without a warning", async () => {
  assert.equal(await warningsOf(BODY), '');
});

for (const call of ['lock', 'acquire']) {
  test(`[KIT-790] a forgotten unlock after ${call} is reported`, async () => {
    const code = `await registry.${call}('seats', { wait: '200ms' });`;
    assert.match(await warningsOf(code), /still held lock 'seats'/);
  });
}

test('[KIT-790] a forgotten unlock is reported also after the lock was lost', async () => {
  const code = `
    const lock = await registry.acquire('seats', { wait: '200ms' });
    await registry.breakLock('seats', lock.token, 'like a fault');`;
  assert.match(await warningsOf(code), /still held lock 'seats'/);
});

test('[LOCK-340] concurrent calls that name one session share a hold', async () => {
  const code = `
    const session = await registry.openSession();
    await Promise.all([1, 2].map(() => registry.lock('runs', { session })));
    await session.close();`;
  assert.match(await warningsOf(code), /hold lock 'runs' at once/);
});
