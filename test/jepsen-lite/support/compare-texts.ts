/**
 * Explores twice: with the texts of the product, which leave out what has no influence, and with
 * texts that leave out nothing. Prints how many states each has, and the situations that only one
 * of them has reached: terms, votes, roles, logs and disks of all nodes.
 */
import { CoreText, type StateText } from '../../../jepsen-lite/exploration/core-fingerprint.ts';
import type { Setting } from '../../../jepsen-lite/exploration/budget.ts';
import { openSources } from '../../../jepsen-lite/exploration/expose-private-fields.ts';
import { loadPlanted } from '../../../jepsen-lite/mutants/planted-modules.ts';

/** Everything that is reachable from a value. */
function wholeText(value: unknown): string {
  const seen = new Set<unknown>();
  return JSON.stringify(value, (_, one: unknown) => {
    if (typeof one !== 'object' || one === null) return typeof one === 'number' ? String(one) : one;
    if (seen.has(one)) return '';
    seen.add(one);
    if (one instanceof Map) return [...one];
    return one instanceof Set ? [...one] : one;
  });
}

const whole: StateText = {
  ofCore: (raft) => wholeText(raft.$core),
  ofMessage: wholeText,
  of: wholeText,
};

loadPlanted(await openSources());
const { Cluster, electionTicksOf } = await import('../../../jepsen-lite/exploration/cluster.ts');
const { initialStateOf } = await import('../../../jepsen-lite/exploration/initial-state.ts');
const { Search } = await import('../../../jepsen-lite/exploration/search.ts');

async function situations(setting: Setting, text: StateText): Promise<[number, Set<string>]> {
  const cluster = new Cluster(setting, text);
  const found = new Set<string>();
  const keyOf = cluster.keyOf.bind(cluster);
  cluster.keyOf = (state) => {
    found.add(JSON.stringify([cluster.views(state), state.left]));
    return keyOf(state);
  };
  const limits = { ms: 600_000, bytes: Infinity };
  const result = await new Search(cluster, limits).run(initialStateOf(cluster, setting), () =>
    Promise.resolve(true),
  );
  if (result.ended !== 'all') throw new Error(`ended with ${result.ended}`);
  return [result.states, found];
}

const setting = JSON.parse(process.argv[2]!) as Setting;
const [merged, few] = await situations(
  setting,
  new CoreText(setting.budget, electionTicksOf(setting.budget)),
);
const [apart, all] = await situations(setting, whole);
const lost = [...all].filter((one) => !few.has(one));
const invented = [...few].filter((one) => !all.has(one));
console.log(JSON.stringify({ merged, apart, lost, invented }));
