/** A node whose machine sends invoices on a schedule. The customer `south` always fails. */
import { defineStateMachine, FileLogStore, Holdfast, ofType } from 'holdfast';
import { z } from 'zod';

const nightly = defineStateMachine({
  name: 'nightly',
  command: z.object({
    when: z.object({ cron: z.string(), timeZone: z.string() }).optional(),
    customers: z.array(z.string()),
  }),
  effect: ofType(),
  state: () => ({}),
  apply(_state, { when, customers }, { schedule, effect }) {
    // A command with `when` sets the schedule, which sends one without it each night.
    if (when) schedule('invoices', when, { customers });
    else for (const customer of customers) effect(customer);
  },
});

const peers = JSON.parse(process.env.PEERS);
const id = process.argv[2];
const store = new FileLogStore({ path: `data/nightly-${id}` });
const node = await Holdfast.start({ id, peers, store, machines: { nightly }, shutdown: true });
// The node that leads calls this function for each effect.
void node.machine(nightly).effects(
  async (customer, { id: invoice }) => {
    if (customer === 'south') throw new Error(`${customer} does not respond`);
    console.log(`sent invoice ${invoice} to ${customer}`);
  },
  { timeout: '5m', attempts: 6, retryDelay: 1 },
);

const when = { cron: '* * * * * *', timeZone: 'Europe/Berlin' };
const customers = ['north', 'south', 'west'];
// Every start replaces the schedule. The long timeout lets the other nodes start.
await node.machine(nightly).propose({ when, customers }, { timeout: '1h' });
