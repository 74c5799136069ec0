/**
 * Transfers between accounts in a state machine and accounts that are keys, each in one step: a
 * command that changes keys, or a transaction with a command. Reads of both sides are as of one
 * revision.
 */
import { compare, op, type Session } from '../../src/client/index.ts';
import { defineStateMachine, StateMap } from '../../src/machine/index.ts';
import { bank } from '../checkers/bank.ts';
import { revisions } from '../checkers/revisions.ts';
import { below, pick } from './random-choice.ts';
import { STARTUP_ATTEMPTS, whenActive } from './machine-activation.ts';
import { recordsOf } from './listing.ts';
import { closeSession, openSession } from './session-use.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const PREFIX = 'vault/';
/** Accounts in the state of the machine. */
const INSIDE = ['a', 'b'];
/** Accounts that are keys. */
const OUTSIDE = ['c', 'd'];
/** What every account has before its first transfer. */
const OPENING = 20;
const MAX_AMOUNT = 8;
const MAX_PAUSE_MS = 25;
/** The share of rounds in which a client locks an account, so that other clients are rejected. */
const LOCKED = 0.1;

interface Transfer {
  readonly inside: string;
  /**
   * The account that is stored as a key. Absent in a transaction, which changes that key itself.
   */
  readonly outside?: string;
  /** The amount credited to the account in the machine; negative for a debit. */
  readonly amount: number;
}

const vault = defineStateMachine({
  name: 'vault',
  writes: [PREFIX],
  state: () => ({ balances: new StateMap<string, number>() }),
  apply({ balances }, { inside, outside, amount }: Transfer, { keys }) {
    const has = balances.get(inside) ?? OPENING;
    if (outside === undefined) {
      if (has + amount < 0) throw new Error(`${inside} has only ${has}`);
      balances.set(inside, has + amount);
      return true;
    }
    const key = PREFIX + outside;
    const left = Number(keys.get(key)?.text() ?? OPENING) - amount;
    if (has + amount < 0 || left < 0) return false;
    // If the key is locked, the put throws, and this change has to be rolled back.
    balances.set(inside, has + amount);
    keys.put(key, String(left));
    return true;
  },
  query: ({ balances }) => INSIDE.map((name) => balances.get(name) ?? OPENING),
});

export const machineBankWorkload: CreateWorkload = () => ({
  name: 'machine-bank',
  promise: 'a command changes the state of its machine and keys in one step, or nothing',
  checkers: [bank, revisions],
  machines: { vault },
  async setup(context) {
    const accounts = [...INSIDE, ...OUTSIDE];
    const value = Object.fromEntries(accounts.map((name) => [name, OPENING]));
    context.note('accounts', { value });
    await whenActive(context, { vault }, STARTUP_ATTEMPTS);
  },
  async run(context) {
    while (!context.stopped()) {
      const chance = context.random();
      if (chance < LOCKED) await transferUnderLock(context);
      else if (chance < 0.65) await transfer(context, pick(context, OUTSIDE));
      else await read(context);
      await context.pause(context.random() * MAX_PAUSE_MS);
    }
  },
  async finish(context) {
    await whenActive(context, { vault });
    await transfer(context, OUTSIDE[0]!);
    await read(context);
  },
});

async function transfer(
  context: WorkloadContext,
  outside: string,
  session?: Session,
): Promise<void> {
  const inside = pick(context, INSIDE);
  const gives = context.random() < 0.5;
  const amount = 1 + below(context, MAX_AMOUNT);
  const [from, to] = gives ? [inside, outside] : [outside, inside];
  const command = { inside, outside, amount: gives ? -amount : amount };
  const send = session === undefined && context.random() < 0.5 ? inTransaction : asCommand;
  await context.invoke(
    'transfer',
    { value: { from, to, amount } },
    () => send(context, command, session),
    ({ result, revision }) => ({ output: result, ...(result && { revision }) }),
  );
}

type Sent = Required<Transfer>;

interface Moved {
  readonly result: boolean;
  readonly revision: number;
}

function asCommand(context: WorkloadContext, command: Sent, session?: Session): Promise<Moved> {
  return context.machine(vault).propose(command, session && { session });
}

/**
 * Transfers by a transaction that has the machine's command and a put. If the key is locked, the
 * put is rejected after the command was applied, which must then be rolled back.
 */
async function inTransaction(
  context: WorkloadContext,
  { inside, outside, amount }: Sent,
): Promise<Moved> {
  const key = PREFIX + outside;
  for (;;) {
    const record = await context.registry.get(key);
    const left = Number(record?.text() ?? OPENING) - amount;
    if (left < 0) return { result: false, revision: 0 };
    const { succeeded, revision } = await context.registry
      .txn()
      .if(compare.modRevision(key).equals(record?.modRevision ?? 0))
      .then(await context.machine(vault).op({ inside, amount }), op.put(key, String(left)))
      .commit();
    if (succeeded) return { result: true, revision };
  }
}

/**
 * Locks an account's key, and transfers under the lock. Meanwhile only the holder's session may
 * change the account.
 */
async function transferUnderLock(context: WorkloadContext): Promise<void> {
  const outside = pick(context, OUTSIDE);
  const session = await openSession(context, { keepAlive: true });
  if (session === undefined) return;
  const key = PREFIX + outside;
  const held = { key, value: { session: session.id } };
  const lock = await context.invoke('lock', held, () =>
    context.registry.lock(key, { session, try: true }),
  );
  if (lock !== undefined) {
    await transfer(context, outside, session);
    await context.pause(context.random() * MAX_PAUSE_MS);
  }
  // Also releases a lock that was acquired though the response was lost.
  await closeSession(context, session);
}

async function read(context: WorkloadContext): Promise<void> {
  await context.invoke(
    'read',
    {},
    async () => {
      const { answer: result, revision } = await context.machine(vault).read();
      const { records } = await recordsOf(context.registry, PREFIX, revision);
      return { answer: result, revision, records };
    },
    ({ answer: result, revision, records }) => {
      const outside = new Map(records.map((one) => [one.key.slice(PREFIX.length), one.text()]));
      const balances = [
        ...INSIDE.map((name, i) => [name, result[i]] as const),
        ...OUTSIDE.map((name) => [name, Number(outside.get(name) ?? OPENING)] as const),
      ];
      return { output: Object.fromEntries(balances), revision };
    },
  );
}
