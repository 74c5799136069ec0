/** Every phase of dialling against every event. Letters stand for connections and addresses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  nextDial,
  stepAfterFailure,
  type Dial,
  type DialEvent,
} from '../../src/client/link/dial.ts';

const COUNTS = { sparesMet: 2, searches: { failures: 3, notBeforeMs: 10 } };
const IDLE: Dial<string> = { ...COUNTS, phase: { type: 'idle' } };
const CONNECTING: Dial<string> = { ...COUNTS, phase: { type: 'connecting', candidate: 'a' } };
const SEARCHING: Dial<string> = {
  ...COUNTS,
  phase: { type: 'searching', candidate: 'a', left: ['x'] },
};
const OPEN = [IDLE, CONNECTING, SEARCHING];
const UNCHANGED = 'idle, connecting a, searching a x';
const NO_SEARCHES = { searches: { failures: 0, notBeforeMs: -Infinity } };
const RESET = { ...NO_SEARCHES, sparesMet: 0 };

/** An event, the phase after it from each of `OPEN`, and the counts that it changes. */
const CASES: readonly (readonly [DialEvent<string>, string, Partial<typeof COUNTS>?])[] = [
  [{ type: 'dial', candidate: 'b' }, 'connecting b, connecting b, searching b x'],
  [{ type: 'search', candidate: 'b', left: ['y'] }, 'searching b y, searching b y, searching b y'],
  [{ type: 'adopted', main: 'a' }, 'idle, idle, idle', RESET],
  [{ type: 'adopted', main: 'b' }, 'idle, connecting a, connecting a', RESET],
  [{ type: 'failed' }, 'idle, idle, idle'],
  [{ type: 'spareMet' }, UNCHANGED, { sparesMet: 3 }],
  [{ type: 'roundFailed' }, UNCHANGED, { sparesMet: 0 }],
  [
    { type: 'searchFailed', notBeforeMs: 20 },
    'idle, idle, idle',
    { searches: { failures: 4, notBeforeMs: 20 } },
  ],
  [{ type: 'mainLost' }, 'idle, connecting a, idle', NO_SEARCHES],
  [{ type: 'close' }, 'closed, closed, closed'],
];

function shown({ phase }: Dial<string>): string {
  const left = phase.type === 'searching' ? phase.left : [];
  return [phase.type, phase.candidate, ...left].join(' ').trim();
}

test('each event leads from each phase of dialling to the expected one', () => {
  for (const [event, phases, changes] of CASES) {
    const after = OPEN.map((dial) => nextDial(dial, event));
    assert.equal(after.map(shown).join(', '), phases, event.type);
    for (const { sparesMet, searches } of after) {
      assert.deepEqual({ sparesMet, searches }, { ...COUNTS, ...changes }, event.type);
    }
  }
});

test('no event opens a closed connector', () => {
  const closed = nextDial(SEARCHING, { type: 'close' });
  for (const [event] of CASES) assert.deepEqual(nextDial(closed, event), closed, event.type);
});

test('after a failed attempt, a balancer is dialed again, or the round or search goes on', () => {
  const rows = [
    [CONNECTING, { hasMain: false, isDeadEnd: false }, { type: 'continueRound' }],
    [CONNECTING, { hasMain: true, isDeadEnd: false }, { type: 'keepMain' }],
    [SEARCHING, { hasMain: true, isDeadEnd: false }, { type: 'continueSearch', left: ['x'] }],
    [SEARCHING, { hasMain: false, isDeadEnd: false }, { type: 'continueRound' }],
  ] as const;
  for (const [dial, failure, step] of rows) {
    assert.deepEqual(stepAfterFailure(dial, failure), step);
    const atSpare = { ...failure, isDeadEnd: true };
    assert.deepEqual(stepAfterFailure({ ...dial, sparesMet: 15 }, atSpare), { type: 'redial' });
    assert.deepEqual(stepAfterFailure({ ...dial, sparesMet: 16 }, atSpare), step);
  }
});
