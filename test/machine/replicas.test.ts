/** Random machine commands, alone and in transactions, mixed with conflicting commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { messageOf } from '../../src/base/index.ts';
import {
  EXCLUSIVE,
  type CommandHeader,
  type FencingToken,
  type HostedMachine,
  type RegistryCommand,
  type SessionId,
  type TxnOp,
} from '../../src/registry/index.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import { type CommandContext, StateMap } from '../../src/machine/index.ts';
import { encodeCommand, encodeMessage, QueryKind } from '../../src/machine/messages.ts';
import { responseOf, bytes, Rig, textOf } from '../registry/rig.ts';
import { IS_FULL } from '../support/forms.ts';

const RUNS = IS_FULL ? 100 : 5;
const SESSIONS = 3;
/** Replaced by the holder of the lock. */
const NO_HOLDER = { session: 0 as SessionId, token: 0 as FencingToken };

interface Calls {
  /** Keys to put, or to delete if their text is empty. */
  readonly changes: readonly (readonly [key: string, text: string])[];
  /** Whether the machine continues after the registry rejects a call. */
  readonly catches: boolean;
  /** Cancels the last timer, or sets another for the same changes. */
  readonly timer?: 'cancel' | number;
}

/** Counts its commands, and writes the count into a key and into an event as well. */
function counter(name: string): HostedMachine {
  return new DefinedHostedMachine({
    writes: [''],
    state: () => ({ count: 0, timer: '', seen: new StateMap<string, string>() }),
    apply(
      state,
      { changes, catches, timer }: Calls,
      context: CommandContext<never, Calls, number>,
    ) {
      const { keys } = context;
      state.count++;
      keys.put(`count/${name}`, String(state.count));
      context.emit(state.count);
      if (timer === 'cancel') context.cancel(state.timer);
      else if (timer !== undefined) state.timer = context.after(timer, { changes, catches });
      const results: string[] = [];
      for (const [key, text] of changes) {
        results.push(keys.get(key)?.text() ?? '');
        state.seen.set(key, text);
        try {
          if (text === '') keys.delete(key);
          else keys.put(key, text, text === 'brief' ? { ttl: 50 } : {});
        } catch (error) {
          if (!catches) throw error;
          results.push(messageOf(error));
        }
      }
      return results;
    },
    query: ({ count }) => count,
  });
}

const machines = (): ReadonlyMap<string, HostedMachine> =>
  new Map([
    ['m', counter('m')],
    ['n', counter('n')],
  ]);

const key = fc.constantFrom('a', 'b', 'job');
const text = fc.constantFrom('', '7', 'brief', 'x'.repeat(80));
const put = fc.record({ key, value: text.map(bytes), ttlMs: fc.constantFrom(0, 0, 60) });
const anyMachineCommand = fc
  .tuple(
    fc.constantFrom('m', 'm', 'm', 'm', 'n', 'n', 'n', 'none'),
    fc.record({
      changes: fc.array(fc.tuple(key, text), { maxLength: 2 }),
      catches: fc.boolean(),
      timer: fc.constantFrom(undefined, undefined, 'cancel' as const, 1, 50),
    }),
  )
  .map(([machine, command]) => {
    return { type: 'machine', machine, needs: 1, body: encodeCommand(command, undefined) } as const;
  });
const anyOp: fc.Arbitrary<TxnOp> = fc.oneof(
  { weight: 4, arbitrary: anyMachineCommand },
  {
    weight: 1,
    arbitrary: put.map((what) => ({ type: 'put' as const, ephemeral: false, ...what })),
  },
  { weight: 1, arbitrary: key.map((name) => ({ type: 'increment' as const, key: name, by: 1 })) },
  { weight: 1, arbitrary: key.map((name) => ({ type: 'get' as const, key: name })) },
  { weight: 1, arbitrary: key.map((start) => ({ type: 'deleteRange' as const, start, end: 'c' })) },
);
const anyTxn = fc.array(anyOp, { maxLength: 4 }).map((success): RegistryCommand => {
  return { type: 'txn', compares: [], success, failure: [] };
});
const anyCommand: fc.Arbitrary<RegistryCommand> = fc.oneof(
  { weight: 4, arbitrary: anyMachineCommand },
  { weight: 6, arbitrary: anyTxn },
  {
    weight: 1,
    arbitrary: put.map((what) => ({ type: 'put' as const, ephemeral: true, lock: false, ...what })),
  },
  {
    weight: 1,
    arbitrary: key.map((name) => {
      const terms = EXCLUSIVE;
      return { type: 'lock' as const, name, wait: false, metadata: bytes(''), terms };
    }),
  },
  { weight: 1, arbitrary: key.map((name) => ({ type: 'unlock' as const, name, ...NO_HOLDER })) },
);
const anyStep = fc.record({
  command: anyCommand,
  session: fc.nat({ max: SESSIONS }),
  /** Some commands are sent again. */
  sequence: fc.oneof(fc.constant(0), fc.integer({ min: 1, max: 300 })),
  advanceMs: fc.constantFrom(0, 0, 20),
});

/** Two replicas with the same log, of which the second is restored now and then. */
class Pair {
  readonly first: Rig = new Rig({}, machines);
  second: Rig;
  readonly #sessions: readonly SessionId[];

  constructor() {
    this.first.raise();
    const opened = Array.from({ length: SESSIONS }, () => this.first.open());
    this.#sessions = [0 as SessionId, ...opened];
    this.second = this.first.restored(this.first.snapshot());
  }

  do(command: RegistryCommand, session: number, sequence: number, advanceMs: number): string {
    const { first, second } = this;
    first.time += advanceMs;
    second.time += advanceMs;
    const holder = command.type === 'unlock' ? first.view(command.name).lock : undefined;
    const whole = { ...command, ...holder } as RegistryCommand;
    const header: Partial<CommandHeader> = {
      session: this.#sessions[session]!,
      sequence: session === 0 ? 0 : sequence,
    };
    const result = first.do(whole, header);
    assert.deepEqual(second.do(whole, header), result);
    return `${command.type} ${result.type === 'error' ? result.code : 'done'}`;
  }

  restoreSecond(): void {
    this.second = this.second.restored(this.second.snapshot());
  }
}

function countOf(rig: Rig, machine: string): string {
  const body = encodeMessage(QueryKind.own, null);
  const { payload } = responseOf(rig.ask({ type: 'machine', machine, body }), 'machine');
  return Buffer.from(payload).toString();
}

test('[SM-52] [SM-76] machines and their keys change together on all replicas', async () => {
  const outcomes = new Set<string>();
  const log = fc.array(anyStep, { minLength: 400, maxLength: 400 });
  await fc.assert(
    fc.property(log, fc.integer({ min: 10, max: 100 }), (steps, every) => {
      const pair = new Pair();
      for (const [at, { command, session, sequence, advanceMs }] of steps.entries()) {
        outcomes.add(pair.do(command, session, sequence, advanceMs));
        if (at % every === 0) pair.restoreSecond();
        for (const name of ['m', 'n']) {
          const written = textOf(pair.first.get(`count/${name}`)) ?? '0';
          assert.equal(written, countOf(pair.first, name));
        }
      }
      assert.ok(pair.second.snapshot().equals(pair.first.snapshot()));
    }),
    { numRuns: RUNS },
  );
  for (const type of ['machine', 'txn']) {
    for (const code of ['done', 'locked', 'no-such-machine']) {
      assert.ok(outcomes.has(`${type} ${code}`), `no ${type} was ${code}`);
    }
  }
});
