/** The log of a node: its level changes while it runs, and the newest lines are kept. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeLogger, systemEnvironment, type LogLevel } from '../../src/node/index.ts';

test('[WHO-9] the level of a log changes while the node runs', () => {
  const lines: string[] = [];
  const log = new NodeLogger({ log: (level, line) => void lines.push(`${level} ${line}`) });
  const environment = systemEnvironment(log);
  environment.log('debug', 'first');
  log.level = 'debug';
  assert.equal(environment.logsDebug, true);
  environment.log('debug', 'second');
  log.level = 'warn';
  assert.equal(environment.logsDebug, false);
  environment.log('info', 'third');
  environment.log('error', 'x\nforged');
  assert.deepEqual(lines, ['debug second', 'error x\\nforged']);
  assert.deepEqual(
    log.lines().map(({ level, text }) => `${level} ${text}`),
    lines,
  );
});

test('[WHO-9] a level that does not exist, or that would have no effect, is rejected', () => {
  const log = new NodeLogger({ environment: {} });
  assert.throws(() => (log.level = 'info'), { code: 'invalid-argument', message: /environment/ });
  const wrong = 'loud' as LogLevel;
  assert.throws(() => (new NodeLogger().level = wrong), { message: /debug, info, warn or error/ });
});

test('[WHO-9] a log keeps its newest lines, in bounded memory', () => {
  const log = new NodeLogger();
  for (const length of [0, 1_000]) {
    const count = 20_000;
    for (let i = 0; i < count; i++) log.write('info', `${'x'.repeat(length)} ${i}`);
    const kept = log.lines().map(({ text }) => text);
    assert.match(kept.at(-1)!, new RegExp(` ${count - 1}$`));
    assert.ok(kept.length >= 400 && kept.length < count, `${kept.length} lines`);
    assert.ok(kept.join('').length < 1.5 * 2 ** 20, 'about a MiB at most');
  }
});
