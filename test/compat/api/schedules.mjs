/** Dates, schedules, dead letters, migrations, digests and skipped entries of state machines. */
import { join } from 'node:path';
import * as hf from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import * as checks from '../checks.mjs';
import { breakNode, fragile, machines } from '../fragile.mjs';
import { machineReportOf, reportOf } from '../reports.mjs';

const { check, collect, deepEqual, equal, finish, has, match, ok, refused, scratch, until } =
  checks;

function apply({ notes }, { type, id, when, command }, context) {
  const { caller, date, time, random } = context;
  if (type === 'at') return context.at(new Date(when), command);
  if (type === 'schedule') return context.schedule(id, when, command);
  if (type === 'unschedule') return context.unschedule(id);
  if (type === 'mail') return context.effect(id);
  if (type === 'fail' && !notes.has('repaired')) throw new Error('not repaired');
  notes.set(id, { caller, date, time, number: random(), uuid: random.uuid() });
  return notes.get(id);
}

const diaryWith = (options) =>
  hf.defineStateMachine({
    name: 'diary',
    state: () => ({ notes: new hf.StateMap() }),
    internal: ({ type }) => type === 'internal',
    apply,
    query: ({ notes }, id) => notes.get(id) ?? null,
    ...options,
  });
const diary = diaryWith({});

const [listen, other] = await claimAddresses(2);
const common = { id: 'a', log: () => undefined };
const store = new hf.MemoryLogStore();
const node = await hf.Holdfast.start({ ...common, listen, store, machines: { diary } });
const client = await hf.connect({ endpoints: [listen] });
const startAt = (path, options) =>
  hf.Holdfast.start({ ...common, listen: other, store: new hf.FileLogStore({ path }), ...options });
const letterOf = (machine) =>
  until('a dead letter', async () => (await collect(machine.deadLetters({ timeout: '20s' })))[0]);

for (const [name, host] of Object.entries({ node, client })) {
  const machine = host.machine(diary);

  await check(`${name}: date, random and caller`, async () => {
    const { result } = await machine.propose({ type: 'note', id: name });
    equal(result.caller.type, name);
    ok(Math.abs(result.date - Date.now()) < 60_000 && result.time < result.date);
    ok(result.number >= 0 && result.number < 1);
    match(result.uuid, /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/);
    await refused('denied', () => machine.propose({ type: 'internal', id: name }));
    await host.registry.resetMachineDate({ timeout: '20s' });
  });

  await check(`${name}: at, schedule and timers`, async () => {
    const [when, command] = [Date.now() + 50, { type: 'internal', id: `at ${name}` }];
    const { result: id } = await machine.propose({ type: 'at', when, command });
    const { caller } = await until('the timer', () => machine.query(command.id));
    deepEqual(caller, { type: 'timer', id, due: when });
    const rule = { cron: '* * * * * *', timeZone: 'Europe/Berlin', missed: 'skip' };
    const run = { type: 'internal', id: `run ${name}` };
    await machine.propose({ type: 'schedule', id: name, when: rule, command: run });
    const ran = await until('the schedule', () => machine.query(run.id));
    deepEqual([ran.caller.type, ran.caller.name, ran.caller.due % 1000], ['schedule', name, 0]);
    const [timer] = await collect(machine.timers({ consistency: 'local' }));
    has(timer, 'id next attempts');
    deepEqual([timer.schedule, timer.cron, timer.timeZone], [name, rule.cron, rule.timeZone]);
    deepEqual(timer.command, run);
    equal((await machine.propose({ type: 'unschedule', id: name })).result, true);
  });

  await check(`${name}: a dead letter is discarded`, async () => {
    const command = { type: 'fail', id: name };
    await machine.propose({ type: 'at', when: Date.now(), command });
    const letter = await letterOf(machine);
    has(letter, 'id attempts failedAt');
    deepEqual([letter.type, letter.command], ['timer', command]);
    match(letter.error, /not repaired/);
    equal((await machineReportOf(node)).deadLetters, 1);
    equal(await machine.discard(letter.id, { timeout: '20s' }), 1);
    equal(await machine.discard([letter.id]), 0);
  });
}

await check('effects with timeout, attempts and retryDelay, and a retry', async () => {
  const machine = node.machine(diary);
  await machine.propose({ type: 'mail', id: 'ada' });
  has((await machine.pendingEffects(1))[0], 'id effect date');
  has(await machineReportOf(node), 'oldestEffectMs');
  const [calls, delays] = [[], []];
  const hangTwice = (_to, { id, attempt }) =>
    calls.push([id, attempt]) > 2 ? undefined : new Promise(() => undefined);
  const retryDelay = (attempts) => delays.push(attempts);
  void machine.effects(hangTwice, { timeout: '50ms', attempts: 2, retryDelay, onError() {} });
  const { id, type, effect, attempts } = await letterOf(machine);
  deepEqual([type, effect, attempts, delays[0]], ['effect', 'ada', 2, 1]);
  equal(await client.machine(diary).retry([id], { timeout: '20s' }), 1);
  await until('the retry', () => calls.length === 3);
  deepEqual(calls.flat(), [id, 1, id, 2, id, 1]);
});

await check('migrate, edited code and accept', async () => {
  const path = join(scratch(), 'diary');
  // Without time to save the state at a stop, the edited code has to replay the log.
  const settings = { ...common.settings, stopTimeoutMs: 1 };
  const first = await startAt(path, { machines: { diary }, settings });
  await first.machine(diary).propose({ type: 'note', id: 'old' });
  await first.stop();
  const version = { version: 2, migrate: { 2: ({ notes }) => void notes.set('migrated', 1) } };
  const second = await startAt(path, { machines: { diary: diaryWith(version) }, settings });
  await until('the migration', () => second.machine(diary).query('migrated'));
  await second.stop();
  const edited = diaryWith({ ...version, apply: () => 'edited' });
  const third = await startAt(path, { machines: { diary: edited } });
  await until('the difference', async () => (await machineReportOf(third)).divergedAt);
  await refused('wrong-version', () => third.machine(edited).query('old'));
  await third.machine(edited).accept({ timeout: '20s' });
  equal((await third.machine(edited).propose({})).result, 'edited');
  await third.stop();
});

await check('checkSchedule, and overlap', async () => {
  const { cron, timeZone, missed } = hf.checkSchedule('0/5 * * * *');
  deepEqual([cron, timeZone, missed], ['0/5 * * * *', 'UTC', 'once']);
  await refused('invalid-argument', () => hf.checkSchedule({ cron, timeZone: 'No/Where' }));
  const started = await startAt(join(scratch(), 'overlap'), { machines: { diary } });
  const machine = started.machine(diary);
  for (const overlap of ['allow', 'skip', 'wait']) {
    const [when, command] = [
      { cron: '* * * * * *', overlap },
      { type: 'mail', id: overlap },
    ];
    await machine.propose({ type: 'schedule', id: overlap, when, command });
  }
  const pending = async (name) =>
    (await machine.pendingEffects()).filter(({ effect }) => effect === name).length;
  await until('three dates', async () => (await pending('allow')) >= 3);
  deepEqual([await pending('skip'), await pending('wait')], [1, 1]);
  await started.stop();
});

function* inSteps({ notes }) {
  for (const step of [1, 2]) yield void notes.set('step', step);
}

await check('a migration in steps, and new code that gets the state of the old', async () => {
  const path = join(scratch(), 'steps');
  const first = await startAt(path, { machines: { diary } });
  await first.machine(diary).propose({ type: 'note', id: 'old' });
  await first.stop();
  const edited = diaryWith({ version: 2, migrate: { 2: inSteps }, apply: () => 'edited' });
  const second = await startAt(path, { machines: { diary: edited } });
  equal(await until('the migration', () => second.machine(edited).query('step')), 2);
  has(await second.machine(edited).query('old'), 'uuid');
  await second.stop();
});

await check('skipEntries of a node and of backupStore', async () => {
  const [path, file] = ['fragile', 'backup.hfb'].map((name) => join(scratch(), name));
  const skipEntries = [await breakNode(await startAt(path, { machines }))];
  const logging = { log: () => undefined, logLevel: 'warn' };
  const stopped = new hf.FileLogStore({ path });
  await hf.backupStore({ store: stopped, file, machines, skipEntries, ...logging });
  ok((await hf.inspectBackup(file)).revision > 0);
  const skipping = await startAt(path, { machines, skipEntries });
  equal((await skipping.machine(fragile).propose('count')).result, 2);
  deepEqual((await reportOf(skipping)).skippedEntries, skipEntries);
  await skipping.stop();
});

await client.close();
await node.stop();
finish();
