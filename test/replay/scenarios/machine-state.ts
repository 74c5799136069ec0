/** Maps of many pages, values that a machine may not use, and commands that have a codec. */
import { CommandKind } from '../../../src/registry/index.ts';
import { activate, call, DATE, message, text, times } from '../commands.ts';
import type { Recorder, Scenario } from '../recorder.ts';
import { CODED, UNUSUAL_NAMES, type Step } from '../scripted-machine.ts';

const FAIL: Step = ['throw', 'undo'];

/** Pages split and merge, which must change neither the order of entries nor a counted size. */
function largeMaps(log: Recorder): void {
  log.send(activate());
  for (const map of ['map', 'sorted']) {
    const fill = times(600, (i): Step => [`${map}.set`, (i * 7) % 600, i % 3]);
    const thin = times(600, (i): Step => [`${map}.delete`, i]).filter((_, i) => i % 9 > 0);
    log.each([call(...fill), call(...thin, FAIL), call([`${map}.clear`], FAIL)]);
    log.checkpoint();
    log.each([call(...thin), call([`${map}.set`, 9, 'undone'], FAIL)]);
    log.send(call([`${map}.set`, 9, text(300)], [`${map}.get`, 9], [`${map}.get`, 10]));
    log.send(call([`${map}.has`, 9], [`${map}.delete`, 10], [`${map}.set`, 1, 1]));
    if (log.level >= 4) log.memoryEdge(call([`${map}.set`, 'more', text(3000)]));
  }
  log.send(call(['list', 'map.entries'], ['list', 'map.keys'], ['list', 'map.values']));
  const keys = ['b', 'ab', 'a', ['a', 1], ['a', 'x'], ['a', 1, 2], ['b']];
  log.send(call(...keys.map((key): Step => ['sorted.set', key, 1])));
  const ranges = [{ from: 90, to: 200 }, { prefix: 'a' }, { prefix: ['a'] }, { from: 'a' }, {}];
  for (const options of [
    ...ranges,
    { prefix: 'a', from: 'ab', to: 'c' },
    { prefix: 1 },
    { unknown: 1 },
  ]) {
    log.send(
      call(
        ['list', 'sorted.range', options],
        ['list', 'sorted.range', { ...options, reverse: true }],
      ),
    );
  }
  log.send(call(['sorted.clear'], ['sorted.first'], ['sorted.last']));
}

function unusualValues(log: Recorder): void {
  log.note(DATE);
  log.send(activate());
  const uses: Step[] = [['map.set', 'k'], ['sorted.set', 'k'], ['assign'], ['return']];
  uses.push(['context.effect'], ['context.emit'], ['context.after', 1e6], ['keys.put', 'm/k']);
  for (const name of UNUSUAL_NAMES) {
    log.withoutCheckpoints(() => log.each(uses.map((use) => call(['unusual', name, ...use]))));
  }
  for (const key of [null, true, {}, [], [null], [['a']]]) {
    log.each([call(['map.set', key, 1]), call(['sorted.set', key, 1])]);
  }
  log.send(message(CommandKind.own, '[["assign",{"__proto__":{"a":1},"":2,"12345678901":3}]]'));
  log.send(call(['context.emit', 5, 1]));
  if (log.level >= 4) log.send(call(['context.schedule', 's', { cron: 5 }, []]));
  log.each(['read only property', 'another mistake'].map((one) => call(['throwTypeError', one])));
}

const coded = (json: string) => ({ ...message(CommandKind.own, json), machine: CODED });

function codec(log: Recorder): void {
  log.each([activate(1, true, CODED), coded('[["context.after",1,[["trace"]]]]')]);
  log.tick(1);
  for (const depth of [254, 255]) {
    log.send(coded(`[["ignore",${'['.repeat(depth)}${']'.repeat(depth)}]]`));
  }
}

export const MACHINE_STATE: readonly Scenario[] = [
  { name: 'large maps of machines', since: 3, write: largeMaps },
  { name: 'unusual values of machines', since: 3, write: unusualValues },
  { name: 'commands with a codec', since: 4, write: codec },
];
