/** A state machine with dates, schedules, dead letters, random values and a migration. */
import { defineStateMachine, StateMap } from 'holdfast';
import { collect, deepEqual, equal, ok, refused, until } from '../checks.mjs';

const FAR_DATE = Date.UTC(2150, 0, 1);
const FAR_CRON = '0 2 29 2 *';
const EVERY_SECOND = '* * * * * *';
const LOCKED_KEY = 'planner/locked';

function applyPlan(state, { type, id, when, command }, context) {
  const { caller, date, random, version } = context;
  if (type === 'at') return context.at(when, command);
  if (type === 'after') return context.after(when, command);
  if (type === 'cancel') return context.cancel(id);
  if (type === 'schedule') return context.schedule(id, when, command);
  if (type === 'unschedule') return context.unschedule(id);
  if (type === 'mail') return context.effect(id);
  if (type === 'write') return context.keys.put(LOCKED_KEY, 'by the timer');
  if (type === 'repair') return (state.isRepaired = true);
  if (type === 'tick') return (state.ticks += 1);
  if (type === 'fail' && !state.isRepaired) throw new Error(`${id} has failed`);
  const note = { caller, date, number: random(), uuid: random.uuid() };
  state[version === 1 ? 'notes' : 'migrated'].set(id, note);
  return id;
}

function migrate({ notes, migrated }) {
  for (const [id, note] of notes) migrated.set(`old/${id}`, note);
  notes.clear();
}

const define = (version, apply) =>
  defineStateMachine({
    name: 'planner',
    version,
    ...(version > 1 && { migrate: { 2: migrate } }),
    internal: ({ type }) => type === 'tick',
    writes: ['planner/'],
    state: () => ({ notes: new StateMap(), migrated: new StateMap(), ticks: 0, isRepaired: false }),
    apply,
    query: ({ notes, migrated, ticks }, what) =>
      what === 'ticks' ? ticks : { notes: [...notes], migrated: [...migrated] },
  });

export const firstPlanner = define(1, applyPlan);
export const planner = define(2, applyPlan);
/** Has the same version, but returns other results. Only the stored digests reveal that. */
export const editedPlanner = define(2, (state, command, context) => {
  const result = applyPlan(state, command, context);
  return command.type === 'note' ? 'edited' : result;
});

const untilLetters = (machine, count) =>
  until('dead letters', async () => (await collect(machine.deadLetters())).length === count);

export async function fillFirstPlanner(node) {
  const machine = node.machine(firstPlanner);
  const command = { type: 'note', id: 'by a timer' };
  await machine.accept();
  await node.registry.resetMachineDate();
  await machine.propose({ type: 'note', id: 'by a node' });
  await machine.propose({ type: 'at', when: Date.now(), command });
  await until('the timer', async () => (await machine.query('notes')).notes.length === 2);
}

const failing = (id) => ({ type: 'fail', id });

/** Leaves a dead letter of each kind, after one was retried and one was discarded. */
async function fillDeadLetters(machine) {
  for (const id of ['retried', 'discarded']) {
    await machine.propose({ type: 'after', when: 1, command: failing(id) });
  }
  await untilLetters(machine, 2);
  const [retried, discarded] = await collect(machine.deadLetters());
  equal(await machine.discard(discarded.id), 1);
  equal(await machine.retry(retried.id), 1);
  const run = failing('a run');
  await machine.propose({ type: 'schedule', id: 'failing', when: EVERY_SECOND, command: run });
  const failedRuns = async () =>
    (await collect(machine.deadLetters())).filter(({ schedule }) => schedule === 'failing');
  await until('a failed run', async () => (await failedRuns()).length > 0);
  await machine.propose({ type: 'unschedule', id: 'failing' });
  await machine.discard((await failedRuns()).slice(1).map(({ id }) => id));
  const nowhere = { cron: FAR_CRON, timeZone: 'No/Where' };
  await machine.propose({ type: 'schedule', id: 'misspelt', when: nowhere, command: failing('z') });
  await untilLetters(machine, 3);
}

/** Leaves one effect as a dead letter, and one that waits after a failed attempt. */
async function fillEffects(machine) {
  const failUntil = async (id, options, wait) => {
    const ending = new AbortController();
    const handler = () => Promise.reject(new Error(`cannot send ${id}`));
    const quiet = { onError: () => undefined, signal: ending.signal };
    const handling = machine.effects(handler, { ...options, ...quiet });
    await machine.propose({ type: 'mail', id });
    await wait();
    ending.abort();
    await handling;
  };
  await failUntil('dead', { attempts: 2, retryDelay: 1 }, () => untilLetters(machine, 4));
  await failUntil('waiting', { attempts: 9, retryDelay: '1h' }, () =>
    until('the attempt', async () => (await machine.pendingEffects())[0]?.attempts === 1),
  );
}

/** Returns the ids that `plannerGoesOn` needs. */
export async function fillPlanner(node) {
  const machine = node.machine(planner);
  const note = { type: 'note', id: 'never' };
  await machine.propose({ type: 'note', id: 'after the migration' });
  const { result: timer } = await machine.propose({ type: 'at', when: FAR_DATE, command: note });
  for (const missed of ['once', 'all', 'skip']) {
    const when = { cron: FAR_CRON, timeZone: 'Europe/Berlin', missed };
    await machine.propose({ type: 'schedule', id: missed, when, command: note });
  }
  for (const overlap of ['skip', 'wait']) {
    const [id, when] = [`overlap ${overlap}`, { cron: FAR_CRON, overlap }];
    await machine.propose({ type: 'schedule', id, when, command: note });
  }
  await fillDeadLetters(machine);
  await fillEffects(machine);
  const holder = await node.registry.openSession({ ttl: '1d', keepAlive: false });
  await node.registry.lock(LOCKED_KEY, { session: holder });
  await machine.propose({ type: 'after', when: 1, command: { type: 'write' } });
  await until('the postponed timer', async () =>
    (await collect(machine.timers())).some(({ attempts }) => attempts > 0),
  );
  const tick = { type: 'tick' };
  await machine.propose({ type: 'schedule', id: 'ticks', when: EVERY_SECOND, command: tick });
  await until('a tick', () => machine.query('ticks'));
  return { timer, holder: holder.id };
}

const pick = (names) => (object) =>
  Object.fromEntries(names.split(' ').map((name) => [name, object[name] ?? null]));

/** Leaves out the timers that run by themselves, since their dates move. */
export async function readPlanner(node) {
  const machine = node.machine(planner);
  const timers = await collect(machine.timers());
  const letters = await collect(machine.deadLetters());
  return {
    state: await machine.query('notes'),
    timers: timers
      .filter(({ command }) => command.type === 'note')
      .map(pick('id command next schedule cron timeZone attempts')),
    letters: letters.map(pick('id type error attempts failedAt command schedule effect')),
    pending: (await machine.pendingEffects()).map(pick('id effect date attempts error')),
  };
}

/** The schedule keeps running, and the postponed timer fires once its key is free. */
export async function timersGoOn(node, { timer, holder }) {
  const machine = node.machine(planner);
  const ticks = await machine.query('ticks');
  await until('a tick', async () => (await machine.query('ticks')) > ticks);
  await refused('denied', () => machine.propose({ type: 'tick' }));
  equal((await machine.propose({ type: 'cancel', id: timer })).result, true);
  equal((await machine.propose({ type: 'unschedule', id: 'all' })).result, true);
  if (holder !== undefined) await node.registry.closeSession(holder);
  await until('the timer', async () => (await node.registry.get(LOCKED_KEY))?.text());
}

/** Dead letters run again under their ids, and the waiting effect keeps its count of attempts. */
export async function deadLettersGoOn(node, { letters, pending }) {
  const machine = node.machine(planner);
  await machine.propose({ type: 'repair' });
  const [misspelt] = letters.filter(({ schedule }) => schedule === 'misspelt');
  equal(await machine.discard(misspelt.id), 1);
  const others = letters.filter((one) => one !== misspelt);
  equal(await machine.retry(others.map(({ id }) => id)), others.length);
  const handled = {};
  void machine.effects((effect, { id, attempt }) => void (handled[effect] = [id, attempt]));
  await until('the effects', () => Object.keys(handled).length === 2);
  const dead = letters.find(({ type }) => type === 'effect');
  deepEqual(handled, { dead: [dead.id, 1], waiting: [pending[0].id, 2] });
  const notes = async () => new Map((await machine.query('notes')).migrated);
  for (const { command } of others.filter((one) => one !== dead)) {
    ok(await until(command.id, async () => (await notes()).get(command.id)));
  }
  deepEqual(await collect(machine.deadLetters()), []);
}
