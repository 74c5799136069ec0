/** Runs the transitions of a queue entry in every order of a few calls and faults. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Entry } from '../../src/client/locks/entry.ts';
import { step } from '../../src/client/locks/transitions.ts';
import {
  check,
  KINDS,
  MESSAGES,
  Model,
  PLACES,
  starts,
  type World,
} from './support/entry-world.ts';

const IS_LONG = process.env['HOLDFAST_LONG'] === '1';

function bits(tokens: Entry['putTokens']): number {
  return tokens.reduce((all, one) => all | (1 << one), 0);
}

const WORDS: unknown[] = [];

/** Numbers the words of a state, of which there are fewer than 64. */
function n(word: unknown): number {
  const at = WORDS.indexOf(word);
  return at >= 0 ? at : WORDS.push(word) - 1;
}

/** Gives equal worlds equal keys, whatever the numbers of their callers. Tokens are below 8. */
function keyOf(w: World): string {
  const { life, grant, users, putTokens } = w.entry;
  const codes = [
    w.lock | (w.lastToken << 3) | (+w.hasRival << 6) | (+w.isForeign << 7) | (+w.isLent << 8),
    w.released,
    w.callsLeft | (w.faultsLeft << 3) | (users.length << 6) | (n(life) << 10),
    bits(putTokens),
    grant === undefined ? 0 : grant.token | (+grant.isBorrowed << 3) | (n(grant.phase) << 4),
  ];
  for (const { caller, kind, stage, token, loss, revoked } of users) {
    const actor = w.actors.findIndex((one) => one.caller === caller) + 1;
    codes.push(actor | (n(kind) << 4) | (n(stage) << 10));
    codes.push(token | (+(loss !== undefined) << 3) | (bits(revoked) << 4));
  }
  for (const { kind, at, message, token, isAborted, unlocked } of w.actors) {
    codes.push(KINDS.indexOf(kind) | (PLACES.indexOf(at) << 4) | (MESSAGES.indexOf(message) << 8));
    codes.push(token | (+isAborted << 3) | (unlocked << 4));
  }
  return String.fromCharCode(...codes);
}

/** Several times faster than a spread. */
function copyOf(w: World): World {
  const { entry, actors, lock, lastToken, hasRival, isForeign, isLent } = w;
  const { released, callsLeft, faultsLeft } = w;
  return {
    entry,
    actors,
    lock,
    lastToken,
    hasRival,
    isForeign,
    isLent,
    released,
    callsLeft,
    faultsLeft,
  };
}

/** Returns the number of states. Throws the first broken invariant, with its moves. */
function explore(subject: typeof step, calls: number, faults: number): number {
  const [model, known] = [new Model(subject), new Set<string>()];
  const path: string[] = [];
  const visit = (world: World): void => {
    if (known.size === known.add(keyOf(world)).size) return;
    let isAtRest = true;
    check(world, false);
    model.moves(world, (name, isProgress, change) => {
      isAtRest &&= !isProgress;
      const next = copyOf(world);
      path.push(name);
      change(next);
      visit(next);
      path.pop();
    });
    if (isAtRest) check(world, true);
  };
  for (const [name, world] of Object.entries(starts(calls, faults))) {
    try {
      visit(world);
    } catch (cause) {
      throw new Error(`${(cause as Error).message}: ${[name, ...path].join(', ')}`, { cause });
    }
  }
  return known.size;
}

const SIZES = [{ calls: 3, faults: IS_LONG ? 2 : 1 }];
// Eight million states take minutes.
if (IS_LONG && process.env['TEST_QUICK'] !== '1') SIZES.push({ calls: 4, faults: 1 });

for (const { calls, faults } of SIZES) {
  test(`[LOCK-320] invariants hold in every order of ${calls} calls, faults: ${faults}`, (t) => {
    const states = explore(step, calls, faults);
    t.diagnostic(`${states} states`);
    assert.ok(states > 50_000);
  });
}

/** The text to replace, its replacement, and the invariant that must notice it. */
const BUGS: Record<string, readonly [string, string, RegExp]> = {
  'a request in flight does not pin': [
    'isInFlight(user) && !user.revoked.includes(token)',
    'false',
    /no release under/,
  ],
  'a lost function does not pin': ["user.kind === 'function' ||", '', /no release under/],
  'a timer does not pin': ["|| user.kind === 'timer'", '', /no release under/],
  'requests overlap a release': [
    "isBlocked ||= user.stage === 'releasing';",
    '',
    /no release under/,
  ],
  'a borrowed entry is released': ['&& !grant.isBorrowed', '', /a borrowed lock is left/],
  'a new grant ends every fence': ["? kind === 'lock' || kind === 'put'", '? true', /stays fenced/],
  'an abandoned call becomes a hold': [
    "(user.stage === 'abandoned')",
    '(false)',
    /an unused entry|stays in memory/,
  ],
  'a larger token is no loss': [
    "lose(entry, entry.grant.token, effects, 'replaced');",
    '',
    /a loss aborts/,
  ],
};

for (const [bug, [text, replacement, invariant]] of Object.entries(BUGS)) {
  test(`[LOCK-320] the exploration finds a planted bug: ${bug}`, async () => {
    const file = new URL('../../src/client/locks/transitions.js', import.meta.url);
    const parts = readFileSync(file, 'utf8').split(text);
    assert.equal(parts.length, 2);
    const source = parts
      .join(replacement)
      .replace(/\/\/# sourceMappingURL.*/, '')
      .replaceAll(/from ['"](.+)['"]/g, (_, path: string) => `from "${new URL(path, file).href}"`);
    const planted = await import(`data:text/javascript,${encodeURIComponent(source)}`);
    assert.throws(() => explore(planted.step, 2, 1), invariant);
  });
}
