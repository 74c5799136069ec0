/** Tokens end by the calendar, and with the token that created them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { passwordLogin, tokenLogin } from '../../src/client/auth/new-login.ts';
import { systemClientEnvironment } from '../../src/client/time/environment.ts';
import {
  decodeQueryResponse,
  decodeCommand,
  decodeResult,
  encodeCommand,
  encodeQuery,
  NODE,
  RegistryStateMachine,
  type Login,
  type RegistryCommand,
  type RegistryResult,
  type Revision,
  type SessionId,
} from '../../src/registry/index.ts';
import { WallClock } from '../../src/server/lifecycle/wall-clock.ts';
import { ROOT_ROLE } from './support/rights.ts';

const at = 0 as Revision;
const START = 1_800_000_000_000;
const HOUR = 3_600_000;
const TOKEN = tokenLogin(systemClientEnvironment).method;
const PASSWORD = await passwordLogin('pass');

function idOf(result: RegistryResult): number {
  assert.ok(result.type === 'rights', JSON.stringify(result));
  return result.id;
}

/** One replica with an admin, whose cluster time and calendar the test moves. */
class Cluster {
  machine = new RegistryStateMachine();
  time = 0;
  date = START;
  readonly admin: number;
  readonly password: number;
  #index = 0;

  constructor(level: number) {
    this.raise(level);
    this.outage(0);
    this.admin = this.addUser('admin');
    this.password = this.add({ method: PASSWORD });
    this.do({ type: 'setGuest', at, roles: [], secret: new Uint8Array(0) });
  }

  raise(level: number): void {
    this.machine.levelRaised(level, { index: ++this.#index, term: 1, time: this.time });
  }

  run(ms: number): void {
    this.time += ms;
    this.date += ms;
  }

  /** Cluster time pauses, and the next leader logs its date. */
  outage(ms: number): void {
    this.date += ms;
    this.machine.dates.note({ from: ++this.time, origin: ++this.date - this.time });
  }

  /** Continues from a snapshot: in a new process, unless `machine` is given. */
  restore(machine = new RegistryStateMachine()): void {
    const restorer = machine.restorer();
    for (const chunk of this.machine.snapshotChunks()) restorer.push(chunk);
    restorer.finish();
    this.machine = machine;
  }

  do(command: RegistryCommand, login = NODE): RegistryResult {
    const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a', login };
    const context = { index: ++this.#index, term: 1, time: this.time };
    return decodeResult(this.machine.apply(encodeCommand(header, command), context));
  }

  addUser(name: string): number {
    const user = { id: 0, name, roles: [ROOT_ROLE], maxSessions: 0, writesPerSecond: 0 };
    return idOf(this.do({ type: 'putUser', at, user }));
  }

  put(fields: Partial<Login>, creator = NODE): RegistryResult {
    const login = { id: 0, user: this.admin, endsAt: 0, method: TOKEN, ...fields };
    return this.do({ type: 'putLogin', at, login }, creator);
  }

  add(fields: Partial<Login>, creator = NODE): number {
    return idOf(this.put(fields, creator));
  }

  leftMs(id: number): number {
    return this.machine.view.loginExpiry.dateOf(id) - this.date;
  }

  get logins(): readonly number[] {
    return [...this.machine.view.rights.records.logins.keys()];
  }
}

for (const level of [3, 4]) {
  test(`[SM-131] an outage does not prolong a token at level ${level}`, () => {
    const cluster = new Cluster(level);
    cluster.outage(5 * HOUR);
    const id = cluster.add({ endsAt: cluster.time + 3 * HOUR });
    cluster.outage(HOUR - 1);
    assert.equal(cluster.leftMs(id), 2 * HOUR);
    cluster.restore();
    assert.equal(cluster.leftMs(id), 2 * HOUR);
    cluster.addUser('later');
    cluster.restore(cluster.machine);
    cluster.raise(4);
    assert.equal(cluster.leftMs(id), 2 * HOUR);

    const { leaderSide } = cluster.machine;
    const dropsAt = (time: number): boolean => {
      leaderSide.elected(time);
      const due = Array.from({ length: 3 }, () => leaderSide.due(time));
      return due.some((bytes) => bytes && decodeCommand(bytes).command.type === 'dropLogin');
    };
    assert.equal(dropsAt(cluster.time + 2 * HOUR - 1), false);
    assert.equal(dropsAt(cluster.time + 2 * HOUR), true);
  });
}

test('[SM-131] from level 4 on, snapshots have the exact end of a token', () => {
  const cluster = new Cluster(4);
  const id = cluster.add({ endsAt: cluster.time + 3 * HOUR });
  cluster.outage(HOUR - 1);
  cluster.addUser('later');
  cluster.restore();
  assert.equal(cluster.leftMs(id), 2 * HOUR);
});

test('[SM-131] replicas store the same end at level 4, also those from a snapshot', () => {
  const [saw, restored] = [false, true].map((isRestored) => {
    const cluster = new Cluster(3);
    const id = cluster.add({ endsAt: cluster.time + 3 * HOUR });
    cluster.outage(HOUR);
    cluster.addUser('later');
    if (isRestored) cluster.restore();
    cluster.raise(4);
    cluster.add({}, id);
    return Buffer.concat([...cluster.machine.snapshotChunks()]);
  });
  assert.deepEqual(saw, restored);
});

test('[SM-131] a follower of an idle cluster shows the time left by the calendar', () => {
  const cluster = new Cluster(4);
  cluster.machine.datedBy(new WallClock(() => cluster.date, cluster.machine));
  const id = cluster.add({ endsAt: cluster.time + 3 * HOUR });
  cluster.outage(HOUR - 1);
  cluster.run(HOUR);
  const response = decodeQueryResponse(
    cluster.machine.query(encodeQuery({ type: 'rights', all: true })),
  );
  assert.ok(response.type === 'rights');
  assert.equal(response.rights.logins.get(id)!.endsAt - response.time, HOUR);
});

test('[SM-850] a token that a token creates ends no later than that', () => {
  const cluster = new Cluster(4);
  const parent = cluster.add({ endsAt: cluster.time + 2 * HOUR });
  cluster.outage(HOUR - 1);
  const left = [0, cluster.time + 9 * HOUR, cluster.time + 5].map((endsAt) =>
    cluster.leftMs(cluster.add({ endsAt }, parent)),
  );
  assert.deepEqual(left, [HOUR, HOUR, 5]);
});

test('[SM-850] tokens end with the token that created them, and outlast a password', () => {
  const cluster = new Cluster(4);
  const user = cluster.addUser('service');
  const first = cluster.add({}, cluster.password);
  const child = cluster.add({ user }, first);
  const grandchild = cluster.add({}, child);
  const password = cluster.add({ id: cluster.password, method: PASSWORD }, first);
  cluster.restore();
  assert.deepEqual(cluster.logins, [first, child, grandchild, password]);
  cluster.do({ type: 'dropUser', at, id: user });
  assert.deepEqual(cluster.logins, [first, password]);
  cluster.add({}, cluster.add({}, first));
  assert.equal(cluster.put({ id: first }, first).type, 'error');
  cluster.do({ type: 'dropLogin', at, id: first });
  assert.deepEqual(cluster.logins, [password]);
});

test('[SM-850] at level 3 the end of a login removes no other, as in release 0.3', () => {
  const cluster = new Cluster(3);
  const parent = cluster.add({});
  const child = cluster.add({}, parent);
  cluster.do({ type: 'dropLogin', at, id: parent });
  assert.deepEqual(cluster.logins, [cluster.password, child]);
});
