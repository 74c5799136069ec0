/** A log with an entry that stops its node, and a store in which that entry was skipped. */
import { Holdfast } from 'holdfast';
import { deepEqual, equal, until } from '../checks.mjs';
import { breakNode, fragile, machines } from '../fragile.mjs';
import { reportOf } from '../reports.mjs';
import { peersOf, placeOf, SKIPPED, withNodes } from './clusters.mjs';

/** Still has the entry, so a later release has to accept the token that this one has printed. */
const STUCK = 'stuck';

function start(name, directory, more) {
  const place = placeOf(name, 'a', directory, SKIPPED[name].a, peersOf(SKIPPED[name]));
  return Holdfast.start({ ...place, machines, log: () => undefined, ...more });
}

export async function makeSkipped(name, directory) {
  const token = await breakNode(await start(name, directory));
  if (name === STUCK) return { token };
  const lines = [];
  const options = { skipEntries: [token], log: (_level, line) => lines.push(line) };
  await withNodes([await start(name, directory, options)], () =>
    until('the snapshot', () => lines.some((line) => line.includes('no longer needs'))),
  );
  return { token };
}

export async function checkSkipped(name, directory, { token }) {
  const options = name === STUCK ? { skipEntries: [token] } : {};
  await withNodes([await start(name, directory, options)], async (node) => {
    equal((await node.machine(fragile).propose('count')).result, 2);
    deepEqual((await reportOf(node, `compat-${name}`)).skippedEntries, [token]);
  });
}
