/** The parts of the connection tracker that need no socket. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AddressGroups } from '../../src/connections/address-groups.ts';
import { DisconnectLog } from '../../src/connections/disconnect-log.ts';
import { ConnectionBudget, type Account } from '../../src/connections/connection-budget.ts';
import { PacedRequests } from '../../src/connections/paced-requests.ts';
import { PacedWork } from '../../src/connections/paced-work.ts';

const MB = 1_000_000;

test('[CONN-7] repeats are counted in one line, and so are very many kinds', () => {
  const lines: string[] = [];
  const log = new DisconnectLog((_level, line) => void lines.push(line));
  for (let i = 0; i < 100; i++) log.write({ level: 'warn', kind: 'a', line: `cut ${i}`, burst: 2 });
  log.flush();
  assert.deepEqual(lines.splice(0), [
    'cut 0',
    'cut 1',
    '98 more of this kind within 10 s, the last: cut 99',
  ]);
  log.flush();
  for (let i = 0; i < 1000; i++) log.write({ level: 'warn', kind: `${i}`, line: 'a\nb', burst: 1 });
  log.flush();
  assert.equal(lines.length, 66);
  assert.equal(lines.at(-1), '935 more of various kinds within 10 s, the last: a\\nb');
});

test('[CONN-3] the budget cuts large holders without progress, and spares small ones', () => {
  const budget = new ConnectionBudget(10 * MB, 'full');
  const cut: string[] = [];
  const accounts = Object.entries({ small: 1000, reading: 4 * MB, stuck: 4 * MB, new: 4 * MB }).map(
    ([name, bytes]) => {
      const account: Account = {
        bytes: 0,
        progressAt: 0,
        cut: () => {
          cut.push(name);
          budget.set(account, 0);
        },
      };
      budget.set(account, bytes);
      return account;
    },
  );
  budget.set(accounts[1]!, 3 * MB);
  budget.shed(accounts);
  assert.deepEqual([cut, budget.usedBytes], [['stuck'], 7 * MB + 1000]);
});

test('[CONN-5] the address with the most pending connections loses its oldest', () => {
  const groups = new AddressGroups<{ readonly host: string }>();
  const members = [{ host: 'peer' }, { host: 'flood' }, { host: 'flood' }];
  for (const member of members) groups.add(member);
  assert.equal(groups.oldestOfLargest(), members[1]);
});

test('[CONN-4] once a turn is used up, connections take turns and small work goes first', () => {
  const turns: (() => void)[] = [];
  const pace = new PacedRequests((turn) => turns.push(turn));
  const done: string[] = [];
  const run = (work: PacedWork, name: string, bytes: number): void =>
    void work.run(bytes, () => {
      done.push(name);
      pace.spendMs(100);
    });
  const [a, b, c] = [new PacedWork(pace), new PacedWork(pace), new PacedWork(pace)];
  for (const name of ['a1', 'a2', 'a3']) run(a, name, MB);
  run(b, 'b1', MB);
  for (const name of ['c1', 'c2']) run(c, name, 10);
  assert.deepEqual([done, a.waitingBytes], [['a1', 'c1'], 2 * MB]);
  for (const name of ['a2', 'b1', 'c2', 'a3']) {
    done.length = 0;
    turns.shift()!();
    assert.deepEqual(done, [name]);
  }
});
