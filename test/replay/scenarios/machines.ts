/** User-defined state machines: their state, keys, events, versions, digests and JSON limits. */
import { CommandKind } from '../../../src/registry/index.ts';
import { activate, call, DATE, get, lock, message, put, text, times, txn } from '../commands.ts';
import type { Recorder, Scenario } from '../recorder.ts';
import { MACHINE, MIGRATING, type Step } from '../scripted-machine.ts';

const VALUES = [0, -1.5, 2 ** 40, true, false, null, 'ä€', [1, [2]], { b: 1, a: { 7: 2 } }];

/** Commands that need nothing of the registry. */
function stateCommands(level: number): readonly (readonly Step[])[] {
  const sorted: Step[] = [
    ...[['b', 1], 'a', 3, ['a', 2]].map((key) => ['sorted.set', key, 1] as const),
    ['sorted.delete', 'a'],
    ['sorted.first'],
    ['sorted.last'],
  ];
  return [
    [['position']],
    VALUES.map((value, i) => ['map.set', i % 2 === 0 ? i : `k${i}`, value] as const),
    [
      ['assign', VALUES],
      ['map.get', 'k1'],
      ['map.delete', 0],
      ['map.delete', 0],
      ['map.has', 0],
    ],
    [
      ['map.set', 'undone', 1],
      ['assign', 1],
      ['context.effect', 1],
      ['throw', 'no\nsuch thing'],
    ],
    [
      ['context.effect', { to: 'a' }],
      ['context.effect', 'b'],
      ['return', VALUES],
    ],
    [['map.clear'], ['map.set', 'after', 1]],
    ...(level >= 3 ? [sorted] : []),
  ];
}

function nested(depth: number): string {
  return '['.repeat(depth) + ']'.repeat(depth);
}

/** A command of one step that ignores this JSON. The step adds two levels and two arrays. */
function ignoring(json: string): ReturnType<typeof message> {
  return message(CommandKind.own, `[["ignore",${json}]]`);
}

function alone(log: Recorder): void {
  for (const steps of stateCommands(log.level)) log.raw(call(...steps).body);
  const { index } = log;
  log.raw(call(['context.effect', 1], ['context.effect', 2]).body);
  log.raw(message(CommandKind.acknowledgement, [`${index}/0`, 'unknown']).body);
  log.raw(message(CommandKind.retry, []).body);
  for (const depth of [98, 99]) log.raw(ignoring(nested(depth)).body);
  if (log.level >= 4) log.raw(call(['random']).body);
}

const emit = (topic: string): Step => ['context.emit', topic, { topic }];

function hosted(log: Recorder): void {
  log.each([call(), activate(0), activate(1, true, ''), activate()]);
  for (const steps of stateCommands(log.level)) log.send(call(...steps));
  log.each([1000, 1001].map((length) => call(['throw', text(length)])));
  const { index } = log;
  log.send(txn([call(['context.effect', 1], ['position']), call(['position'])]));
  log.each([message(CommandKind.acknowledgement, [`${index}/0`]), message(0x7a, [])]);
  const needsTwo = { ...call(['position']), needs: 2 };
  log.each([needsTwo, activate(2), needsTwo, activate(1), needsTwo]);
  log.each([call(emit('a'), emit('a'), emit('b')), call(emit('b'), emit('a'), emit('b'))]);
  log.send(call(['keys.put', 'm/k', 'vv'], ['context.after', 5000, []]));
  log.send(activate(2, false));
  const growing: Step[] = [['map.set', 'new', 1], emit('new'), ['context.after', 5, []]];
  const puts: Step[] = [
    ['keys.put', 'm/k', 'vvv'],
    ['keys.put', 'm/k', 'ww'],
  ];
  log.each([...growing, ...puts, emit('a')].map((step) => call(step)));
  const drop = { type: 'dropMachine', machine: MACHINE } as const;
  log.each([drop, drop, activate(), call()]);
}

function keys(log: Recorder): void {
  const session = log.session();
  log.send(activate());
  const { token } = log.expect('lock', lock('m/locked'), session);
  const steps: Step[] = [
    ['keys.put', 'm/a', 'v', { ttl: 50 }],
    ['keys.put', 'm/b', 'v', { ephemeral: true }],
    ['keys.put', 'm/locked', 'v'],
    ['keys.put', 'outside', 'v'],
    ['keys.put', 'm/c', 'v', { ttl: '2s' }],
    ['keys.put', 'm/c', 'v', { ttl: 'soon' }],
    ['keys.put', 'm/c', 'v', { unknown: 1 }],
    ['keys.put', 'm/c', 5],
    ['keys.demand', 'm/locked', token],
    ['keys.demand', 'm/locked', token + 1],
    ['keys.delete', 'm/b'],
    ['text', ''],
  ];
  for (const sender of [{}, session])
    log.each(
      steps.map((step) => call(step)),
      sender,
    );
  const write = call(['text', 'm/t'], ['keys.put', 'm/u', 'machine'], ['text', 'm/u']);
  log.each([txn([put('m/t'), write, get('m/u')]), txn([put('m/u'), write])]);
  log.send(txn([call(['assign', 'undone']), put('m/v'), call(['throw', 'no'])]));
  // A machine never sees an expired key, however large the backlog is.
  log.send(txn(times(40, (i) => put(`m/e${i}`, 'v', { ttlMs: 1 + i }))));
  log.time += 45;
  log.send(call(['text', 'm/e39']));
}

function jsonLimits(log: Recorder): void {
  log.send(activate());
  log.each([98, 99].map((depth) => ignoring(nested(depth))));
  log.each([ignoring('1e999'), message(CommandKind.acknowledgement, [1])]);
  for (const depth of [256, 257]) log.each([put('j', nested(depth)), call(['json', 'j'])]);
  const parts = (count: number) => ignoring(`[{"a":"[:"}${',[]'.repeat(count - 5)}]`);
  log.each([parts(100_000), parts(100_001), txn([parts(99_000), parts(1001)])]);
  for (const depth of [97, 98, 99, 100, 101]) {
    log.send(message(CommandKind.own, `[["assign",${nested(depth)}]]`));
  }
}

const migrate = (version: number) =>
  ({ type: 'migrateMachine', machine: MIGRATING, version }) as const;

const other = (...steps: Step[]) => ({ ...call(...steps, ['position']), machine: MIGRATING });

function migrations(log: Recorder): void {
  log.each([migrate(2), activate(1, true, MIGRATING), activate(2, true, MIGRATING)]);
  log.each([other(['assign', 'broken']), migrate(3), other(), migrate(2), migrate(2), other()]);
  log.each([other(['assign', 'mended']), migrate(3), other(['map.get', 'migrated'])]);
  log.lead();
}

/** A replica whose digest differs from the leader's notes that in its snapshots. */
function digests(log: Recorder): void {
  log.note(DATE);
  log.send(activate());
  const timer: Step[] = [['trace']];
  const steps: Step[] = [
    ...[64, 65, 256, 257, 1000].map(
      (length) => ['map.set', 'k', times(length, (i) => i % 7).join('')] as const,
    ),
    ['keys.put', 'm/k', times(300, (i) => i % 7).join(''), { ttl: 900 }],
    ['keys.delete', 'm/k'],
    ['context.emit', 'topic', 1],
    ['context.after', 900, timer],
    ['context.at', DATE + 900, timer],
    ['context.schedule', 's', '@daily', timer],
    ['context.unschedule', 's'],
    ['random'],
    ['origin'],
    ['internal'],
  ];
  log.withoutCheckpoints(() => {
    for (const one of stateCommands(log.level)) log.send(call(...one));
    log.each(steps.map((step) => call(step)));
    log.term += 1;
    log.send(txn([call(['random'], ['random']), call(['random'])]));
    log.tick(900);
    log.lead();
  });
  // A restored replica has no digests of earlier entries, so no checkpoint may come between.
  log.withoutCheckpoints(() => {
    const wrong = { machine: MACHINE, indexes: [log.index], digests: [1] };
    log.each([call(['assign', 1]), { type: 'checkMachines', machines: [wrong] }, call()]);
  });
  for (const machine of [MIGRATING, MACHINE]) log.send({ type: 'acceptMachine', machine });
  if (log.level >= 5) log.send({ type: 'acceptMachine', machine: MACHINE, revision: 100 });
  if (log.level >= 6) log.send({ type: 'acceptMachine', machine: MACHINE, revision: 'date' });
}

export const MACHINES: readonly Scenario[] = [
  { name: 'a machine in place of the registry', since: 2, subject: 'machine', write: alone },
  { name: 'hosted machines', since: 3, write: hosted },
  { name: 'keys of machines', since: 3, write: keys },
  { name: 'JSON limits', since: 3, write: jsonLimits },
  { name: 'migrations', since: 4, write: migrations },
  { name: 'digests and random values', since: 4, write: digests },
];
