/** One state machine, as its code changes over the years. */
import { defineStateMachine, ofType, StateMap, type StateMachineDefinition } from 'holdfast';

export type Edition = 'first' | 'refactored' | 'wrong' | 'migrating';

type Command =
  | { readonly type: 'pay'; readonly invoice: number }
  | { readonly type: 'import'; readonly count: number }
  | { readonly type: 'plan' | 'remind' | 'lend' };

interface Ledger {
  readonly paid: StateMap<number, number>;
  readonly refunded: StateMap<number, number>;
  readonly debts: StateMap<number, number>;
  readonly customers: StateMap<number, { readonly plan?: string }>;
}

export interface Totals {
  readonly paid: number;
  readonly refunded: number;
  readonly debts: readonly number[];
  readonly customers: number;
  readonly withPlan: number;
}

/** Some of these numbers differ between Node.js 22 and 24. */
export function compoundDebts(): number[] {
  return Array.from({ length: 100 }, (_, loan) => (1 + loan / 1200) ** 360);
}

function* addPlans({ customers }: Ledger): Generator<undefined> {
  for (const id of customers.keys()) {
    customers.set(id, { plan: 'free' });
    yield;
  }
}

function pay({ paid, refunded }: Ledger, invoice: number, edition: Edition): void {
  if (edition === 'first') paid.set(invoice, 0);
  (edition === 'wrong' ? refunded : paid).set(invoice, 100);
}

/** `onMigration` is called when the migration begins. */
export const ledgerOf = (
  edition: Edition,
  onMigration?: () => void,
): StateMachineDefinition<Command, number, undefined, Totals, string> =>
  defineStateMachine({
    name: 'ledger',
    effect: ofType<string>(),
    ...(edition === 'migrating' && {
      version: 2,
      migrate: {
        2(state: Ledger) {
          onMigration?.();
          return addPlans(state);
        },
      },
    }),
    state: (): Ledger => ({
      paid: new StateMap(),
      refunded: new StateMap(),
      debts: new StateMap(),
      customers: new StateMap(),
    }),
    apply(state, command: Command, { after, effect }) {
      const { paid, refunded, customers } = state;
      if (command.type === 'pay') pay(state, command.invoice, edition);
      if (command.type === 'lend') compoundDebts().forEach((debt, id) => state.debts.set(id, debt));
      if (command.type === 'plan') after('2s', { type: 'remind' });
      if (command.type === 'remind') effect('reminder');
      for (let left = command.type === 'import' ? command.count : 0; left > 0; left--) {
        customers.set(customers.size, {});
      }
      return paid.size + refunded.size;
    },
    query: ({ paid, refunded, debts, customers }): Totals => ({
      debts: [...debts.values()],
      paid: paid.size,
      refunded: refunded.size,
      customers: customers.size,
      withPlan: [...customers.values()].filter(({ plan }) => plan !== undefined).length,
    }),
  });
