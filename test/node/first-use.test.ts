/** Upgrades and rollbacks of a service in production, with the real registry on virtual time. */
import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { LEVELS, levelFor, NEWEST_LEVEL, type Feature } from '../../src/base/index.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import * as messages from '../../src/machine/messages.ts';
import { writeSeed, type CallResult } from '../../src/node/index.ts';
import type { LogIndex } from '../../src/raft/index.ts';
import {
  decodeQueryResponse,
  decodeResult,
  encodeCommand,
  encodeQuery,
  QueryKind,
  RegistryStateMachine,
  type RegistryCommand,
  type Revision,
  type SessionId,
} from '../../src/registry/index.ts';
import { BARE_HEADER } from '../../src/registry/schema/codec/command.ts';
import { serviceUpgrades, StoreSharers } from '../../src/server/lifecycle/service-upgrades.ts';
import type { ClientConnection } from '../../src/transport/index.ts';
import { Cluster, id } from './support/cluster.ts';

const ALL = ['a', 'b', 'c'];
const ROOT_ROLE = 1;
const DELAY_MS = 1_000;
/** Stands for the day. */
const UNUSED_MS = 20_000;
const FORMER_LEVEL = levelFor('jobHandles');
const FORMER = { newestLevel: FORMER_LEVEL };

const PUT = {
  type: 'put',
  key: 'k',
  value: new Uint8Array(0),
  ttlMs: 0,
  ephemeral: false,
  lock: false,
} as const;
const KEEP_TTL = { ...PUT, keepTtl: true } as const;
const BOOK = {
  type: 'machine',
  machine: 'seats',
  needs: 1,
  body: messages.encodeCommand({}, undefined),
} as const;
const OPEN = {
  type: 'openSession',
  ttlMs: 60_000,
  label: '',
  metadata: PUT.value,
  trapExits: false,
} as const;
const TXN = { type: 'txn', compares: [], failure: [] } as const;

interface Release {
  /** The version of the machine `seats`, if the release has it. */
  readonly seats?: number;
  readonly newestLevel?: number;
  readonly holdLevel?: boolean;
}

const seatsOf = (version: number) =>
  new DefinedHostedMachine({
    version,
    state: () => ({ count: 0 }),
    apply: (state, _command: object) => ++state.count,
    query: (state) => state.count,
  });

class Service {
  readonly cluster: Cluster;
  readonly sharers = new StoreSharers();
  readonly #names: readonly string[];
  readonly #registries = new Map<string, RegistryStateMachine>();

  constructor(names = ALL) {
    this.#names = names;
    this.cluster = new Cluster(names, { settings: { levelDelayMs: DELAY_MS } });
  }

  get registry(): RegistryStateMachine {
    return this.#registries.get('a')!;
  }

  /** The cluster's level and the active version of `seats`. */
  get versions(): [number, number] {
    const { level } = this.cluster.status('a').level!;
    assert.equal(this.registry.view.level, level);
    return [level, this.registry.machines.inForce.get('seats') ?? 0];
  }

  async deploy({ seats, ...options }: Release, names = this.#names): Promise<this> {
    const { cluster } = this;
    for (const { id: name } of cluster.running())
      if (names.includes(name)) await cluster.stop(name);
    for (const name of names) {
      const machines = new Map(seats === undefined ? [] : [['seats', seatsOf(seats)]]);
      const stateMachine = new RegistryStateMachine({ machines, queriesUnused: true });
      this.#registries.set(name, stateMachine);
      const service = serviceUpgrades(stateMachine, {
        stage: 'production',
        levelDelayMs: UNUSED_MS,
        sharers: this.sharers,
      });
      cluster.start(name, cluster.peers, { ...options, stateMachine, service });
    }
    await cluster.leader();
    await this.pass(300);
    return this;
  }

  /** Returns a new cluster of one, whose store has this one's state. */
  async restored(): Promise<Service> {
    const next = new Service(['a']);
    const index = (this.cluster.status('a').appliedIndex + 1_000) as LogIndex;
    const origin = { digest: 'ab'.repeat(32), ancestors: [], index, time: 0 };
    const seed = { ...origin, clusterName: 'test', id: id('a'), peers: next.cluster.peers };
    await writeSeed(next.cluster.disk('a').inner, seed, this.registry.snapshot(), {
      newStoreId: 'a',
    });
    return next;
  }

  /** Sends through a follower, if there is one. Returns 'ok', or the error's code and message. */
  async send(command: RegistryCommand, header = BARE_HEADER): Promise<string> {
    const leader = await this.cluster.leader();
    const { node } = this.cluster.running().find((one) => one !== leader) ?? leader;
    const results: CallResult[] = [];
    node.propose(encodeCommand(header, command), (one) => results.push(one));
    await this.pass(300);
    const sent = results[0]!;
    const result =
      sent.type === 'ok' ? decodeResult(sent.payload, { command, node: '' }) : sent.error;
    if ('code' in result && result.fields?.retryAfterMs) return `retried: ${result.message}`;
    return 'code' in result ? `${result.code}: ${result.message}` : 'ok';
  }

  /** Takes a permit of one semaphore in a new session. */
  async takePermit(limit: number): Promise<string> {
    await this.send(OPEN);
    const session = this.cluster.status('a').appliedIndex as SessionId;
    const terms = { mode: 'semaphore', permits: 1, limit, delayMs: 0 } as const;
    const lock = { type: 'lock', name: 's', wait: false, metadata: PUT.value, terms } as const;
    return await this.send(lock, { ...BARE_HEADER, session });
  }

  async pass(ms: number): Promise<void> {
    await this.cluster.world.run(ms);
  }
}

async function upgraded(release: Release, names = ALL): Promise<Service> {
  const service = await new Service(names).deploy(FORMER);
  assert.equal(await service.send(PUT), 'ok');
  return await service.deploy(release);
}

test('[LEVEL-50] a machine that was only queried leaves a rollback possible', async () => {
  for (const names of [ALL, ['a']]) {
    const service = await upgraded({ ...FORMER, seats: 1 }, names);
    await service.pass(2 * UNUSED_MS);
    const query = encodeQuery({
      type: 'machine',
      machine: 'seats',
      body: messages.encodeMessage(QueryKind.own, {}),
    });
    assert.equal(decodeQueryResponse(service.registry.query(query)).type, 'machine');
    assert.match(service.cluster.status('a').machines![0]!.waitsFor!, /at its first command/);
    await service.deploy(FORMER);
    assert.equal(await service.send(PUT), 'ok');
  }
});

test('[LEVEL-50] the first command activates a machine, also in a transaction', async () => {
  for (const command of [BOOK, { ...TXN, success: [BOOK] }]) {
    const service = await upgraded({ ...FORMER, seats: 2 });
    assert.equal(await service.send(command), 'ok');
    assert.deepEqual(service.versions, [FORMER_LEVEL, 2]);
  }
});

test('[LEVEL-50] a new version waits for the delay also on the last member', async () => {
  const service = await new Service(['a']).deploy({ ...FORMER, seats: 1 });
  await service.deploy({ seats: 2 });
  assert.deepEqual(service.versions, [FORMER_LEVEL, 1]);
  await service.pass(2 * DELAY_MS);
  assert.deepEqual(service.versions, [NEWEST_LEVEL, 2]);
});

async function changeLimit(service: Service): Promise<string> {
  for (let i = 0; i < 2; i++) assert.equal(await service.takePermit(2), 'ok');
  assert.equal(service.versions[0], FORMER_LEVEL);
  return await service.takePermit(3);
}

test('[LEVEL-52] while the level is held, another limit is a conflict', async () => {
  assert.match(await changeLimit(await upgraded({ holdLevel: true })), /^lock-conflict/);
});

test('[LEVEL-51] each feature that a service may lack for a day raises the level', async () => {
  const uses: Partial<Record<Feature, RegistryCommand | typeof changeLimit>> = {
    mixedLimits: changeLimit,
    ordinaryValues: BOOK,
    expire: { ...TXN, success: [{ type: 'expire', key: 'k', ttlMs: 60_000 }] },
    keepTtl: KEEP_TTL,
    incrementTtl: { ...TXN, success: [{ type: 'increment', key: 'n', by: 1, ttlMs: 60_000 }] },
    numericValues: {
      ...TXN,
      compares: [{ start: 'n', end: 'n\0', target: 'number', operator: 'less', operand: 9 }],
      success: [],
    },
    ttlReserve: { ...TXN, success: [{ type: 'expire', key: 'k', ttlMs: 60_000 }] },
  };
  // No call fails without these, and a release that crashes must keep its rollback.
  const unneeded: Feature[] = [
    'countAtRevision',
    'jointRepeats',
    'supersededJobs',
    'untracedDates',
    'killedDrains',
    'loggedSeal',
    'datedBootstrap',
    'trustedIndex',
    'resultErrors',
    'runnableSchedules',
    'strictRecords',
  ];
  for (const feature of LEVELS.slice(FORMER_LEVEL).flatMap(({ brings }) => brings)) {
    if (unneeded.includes(feature)) continue;
    const use = uses[feature] ?? assert.fail(`add a use of ${feature}`);
    const service = await upgraded({ seats: 1 });
    assert.equal(await (typeof use === 'function' ? use(service) : service.send(use)), 'ok');
    assert.equal(service.versions[0], NEWEST_LEVEL, feature);
    assert.match(service.cluster.world.lines.join('\n'), /warn.* rises to level \d+, because/);
  }
});

test('[LEVEL-51] an unused level rises after the long wait, which outlasts a leader', async () => {
  const service = await upgraded({});
  assert.equal(
    serviceUpgrades(service.registry, { stage: 'production' }).unusedLevelMs,
    86_400_000,
  );
  await service.pass(UNUSED_MS / 2);
  assert.equal(await service.send(PUT), 'ok');
  assert.deepEqual(service.versions, [FORMER_LEVEL, 0]);
  const { id: leader } = await service.cluster.leader();
  await service.cluster.stop(leader);
  await service.cluster.leader();
  await service.deploy({}, [leader]);
  await service.pass(UNUSED_MS / 2);
  assert.deepEqual(service.versions, [NEWEST_LEVEL, 0]);
});

test('[LEVEL-51] a level that lacks features which no command names is left soon', async () => {
  const service = await new Service().deploy({ newestLevel: FORMER_LEVEL - 1 });
  await service.deploy({});
  await service.pass(2 * DELAY_MS);
  assert.deepEqual(service.versions, [NEWEST_LEVEL, 0]);
});

test('[LEVEL-52] an older, holding or absent member prevents a first use', async () => {
  const service = await upgraded({ seats: 1 });
  for (const [release, why] of [
    [FORMER, /^invalid-command.* c runs release/],
    [{ seats: 1, holdLevel: true }, /^invalid-command.* c runs with holdLevel/],
  ] as const) {
    await service.deploy(release, ['c']);
    await service.pass(UNUSED_MS);
    assert.match(await service.send(KEEP_TTL), why);
    assert.match(await service.send(BOOK), /^no-such-machine/);
  }
  await service.cluster.stop('c');
  await service.pass(DELAY_MS);
  for (const command of [KEEP_TTL, BOOK])
    assert.match(await service.send(command), /^retried.* c is not connected.* replace it/);
  await service.deploy({ seats: 1 }, ['c']);
  await service.pass(2 * DELAY_MS);
  assert.deepEqual(service.versions, [FORMER_LEVEL, 0]);
});

test('[LEVEL-52] the level waits for an older process on the same machine', async () => {
  const service = await upgraded({}, ['a']);
  const [older] = [{}, { newestLevel: NEWEST_LEVEL }].map((hello) => {
    const socket = new Socket();
    service.sharers.connected({ socket, hello } as ClientConnection);
    return socket;
  });
  await service.pass(2 * UNUSED_MS);
  assert.match(await service.send(KEEP_TTL), /runs an older release: upgrade or stop it/);
  older!.emit('close');
  assert.equal(await service.send(KEEP_TTL), 'ok');
});

test('[LEVEL-52] a denied command activates nothing', async () => {
  const service = await upgraded({ seats: 1 });
  const at = 0 as Revision;
  const admin = { id: 0, name: 'admin', roles: [ROOT_ROLE], maxSessions: 0, writesPerSecond: 0 };
  const methods = [{ type: 'certificate', name: 'admin' }] as const;
  assert.equal(await service.send({ type: 'putUser', at, user: admin, methods }), 'ok');
  assert.equal(await service.send({ type: 'setGuest', at, roles: [], secret: PUT.value }), 'ok');
  for (const command of [KEEP_TTL, BOOK])
    assert.match(await service.send(command), /^not-logged-in/);
  assert.deepEqual(service.versions, [FORMER_LEVEL, 0]);
});

test('[AUTO-9] a release that begins from a backup leaves one for the former release', async () => {
  const former = await new Service(['a']).deploy(FORMER);
  const next = await (await former.restored()).deploy({ seats: 1 });
  await next.pass(5 * DELAY_MS);
  assert.equal(await next.send(PUT), 'ok');
  assert.deepEqual(next.versions, [FORMER_LEVEL, 0]);
  const back = await (await next.restored()).deploy(FORMER);
  assert.equal(await back.send(PUT), 'ok');
});

test('[LEVEL-53] an absent member that has run this release prevents no first use', async () => {
  for (const [command, seats] of [
    [KEEP_TTL, 0],
    [BOOK, 1],
  ] as const) {
    const service = await upgraded({ seats: 1 });
    await service.cluster.stop('c');
    await service.pass(2 * UNUSED_MS);
    assert.deepEqual(service.versions, [FORMER_LEVEL, 0]);
    assert.equal(await service.send(command), 'ok');
    await service.deploy({ seats: 1 }, ['c']);
    assert.deepEqual(service.versions, [NEWEST_LEVEL, seats]);
  }
});

test('[LEVEL-53] an absent member that last ran the former release does prevent it', async () => {
  const service = await (await upgraded(FORMER)).deploy({ seats: 1 }, ['a', 'b']);
  await service.cluster.stop('c');
  await service.pass(DELAY_MS);
  for (const command of [KEEP_TTL, BOOK])
    assert.match(await service.send(command), /^retried.* c is not connected/);
});
