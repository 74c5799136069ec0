/** When a node warns that effects of its state machines have no handler. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HostedMachine } from '../../src/registry/index.ts';
import { UnhandledEffects } from '../../src/server/monitoring/unhandled-effects.ts';

test('[SM-107] a leader warns once of effects that stay, not of those that go on', () => {
  const oldest: Record<string, string | undefined> = {
    stays: '5/0',
    polled: '5/0',
    idle: undefined,
  };
  const versions = new Map(Object.keys(oldest).map((name) => [name, 1]));
  const lines: string[] = [];
  let [isLeader, look] = [true, (): void => undefined];
  const unhandled = new UnhandledEffects({
    registry: {
      machines: { known: versions, inForce: versions, dropped: new Set() },
      machineOf: (name) => ({ unhandled: oldest[name] }) as HostedMachine,
    },
    environment: {
      setTimer: (_delayMs, callback) => {
        look = callback;
        return () => undefined;
      },
      log: (_level, line) => lines.push(line),
    },
    isLeader: () => isLeader,
  });
  for (let i = 0; i < 5; i++) {
    oldest['polled'] = `${i}/0`;
    look();
  }
  assert.deepEqual(
    Object.keys(oldest).map((name) => unhandled.has(name)),
    [true, false, false],
  );
  assert.equal(lines.length, 1);
  assert.match(lines[0]!, /^side effects of state machine stays are pending/);
  oldest['polled'] = undefined;
  isLeader = false;
  look();
  assert.equal(unhandled.has('stays'), false, 'the next leader looks after them');
  isLeader = true;
  look();
  look();
  assert.equal(lines.length, 2);
});
