/** Measures what rights cost: a user of a closed cluster against a guest of an open one. */
import { randomUUID } from 'node:crypto';
import { contestOfLoads, inFlightPoints, ours } from './contestants.ts';
import { LOAD_COLUMNS, type Bench, type Family } from './family.ts';

const IN_FLIGHT = [100, 1000];
const NODES = 3;

function family(operation: 'put' | 'get', about: string): Family {
  const name = `${operation}-closed`;
  const run = (bench: Bench): Promise<void> => {
    const login = { user: 'loads', password: randomUUID() };
    const entrants = bench.options.stores.flatMap((store) => [
      ours(bench, `${store} open`, { store, nodes: NODES }, { operation }),
      ours(bench, `${store} closed`, { store, nodes: NODES }, { operation, login }),
    ]);
    return contestOfLoads(bench, name, inFlightPoints(bench, IN_FLIGHT), entrants);
  };
  return {
    name,
    about: `${about}: a user with rights on one prefix, against a cluster that is open to all`,
    columns: LOAD_COLUMNS,
    headline: 'perSecond',
    peerOf: (contestant) =>
      contestant.endsWith(' closed') ? contestant.replace(' closed', ' open') : undefined,
    run,
  };
}

export const closedPuts: Family = family('put', 'durable puts');
export const closedGets: Family = family('get', 'linearizable gets');
