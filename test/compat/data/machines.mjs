/** State machines of users, with everything that their logs and snapshots may hold. */
import { defineStateMachine, Holdfast, ofType, StateMap } from 'holdfast';
import { until } from '../checks.mjs';
import { MACHINES, peersOf, placeOf, SETTINGS, WITHOUT_SNAPSHOT } from './clusters.mjs';

const RAW_VERSION = 3;
const LONG = 'a value that fills pages '.repeat(40);

const show = (one) => (one instanceof StateMap ? [...one] : (one ?? null));

/** The same rules in several versions; later ones add properties and what they keep there. */
function rules(version) {
  return {
    version,
    effect: ofType(),
    state: () => ({
      jobs: new StateMap(),
      byNumber: new StateMap(),
      finished: 0,
      last: null,
      never: undefined,
      settings: { retries: 3, names: ['x'] },
      ...(version > 1 ? { labels: new StateMap(), since: undefined } : {}),
      ...(version > 2 ? { third: 'new' } : {}),
    }),
    apply(state, { type, id, value }, context) {
      if (type === 'throw') {
        state.jobs.clear();
        throw new Error('this command is refused');
      }
      if (type === 'finish') {
        state.finished += Number(state.jobs.delete(id));
        return state.finished;
      }
      state.jobs.set(id, { value, at: context.index, version: context.version });
      state.byNumber.set(context.index / 4, [id, -0, null, { none: undefined, yes: true }]);
      state.last = { id, text: 'é \u2028 "\\" \u0000' };
      if (type === 'effect') context.effect({ mail: id, value });
      if (context.version > 1) {
        state.labels.set(id, `version ${context.version}`);
        state.since ??= context.index;
      }
      return { size: state.jobs.size };
    },
    query: (state) => Object.entries(state).map(([name, value]) => [name, show(value)]),
  };
}

/** Commands in a form of the user's own: text with bars between the parts. */
const codec = {
  encode: ({ type, id, value }) => Buffer.from([type, id, value].join('|')),
  decode(bytes) {
    const [type, id, value] = Buffer.from(bytes).toString().split('|');
    return { type, id, value };
  },
};

/** Written by a user without `defineStateMachine`: a list that each command adds its bytes to. */
class Raw {
  all = [];
  configuration = 'form=hex';
  version = RAW_VERSION;
  apply(command, { index, version }) {
    this.all.push([index, version, Buffer.from(command).toString('hex')]);
    return Buffer.from(String(this.all.length));
  }
  query() {
    return Buffer.from(JSON.stringify(this.all));
  }
  async *snapshot() {
    yield Buffer.from(JSON.stringify(this.all));
  }
  async restore(chunks) {
    const parts = [];
    for await (const chunk of chunks) parts.push(chunk);
    this.all = JSON.parse(Buffer.concat(parts));
  }
}
const raw = {
  create: () => new Raw(),
  use: (node) => ({
    propose: ({ type, id }) => node.propose(Buffer.from(`${type}\0${id}`)),
    query: async () => JSON.parse(Buffer.from(await node.query(new Uint8Array(0)))),
    pendingEffects: async () => [],
    acknowledge: async () => undefined,
  }),
};

/** The state machine of a cluster, as users had it at that version of their code. */
function machineOf(name, version) {
  if (name === 'machine-raw') return raw;
  return defineStateMachine({ ...rules(version), ...(name === 'machine-log' && { codec }) });
}

/** Starts all nodes with this version of the code; resolves once it is in force. */
export async function startMachines(name, directory, version) {
  const machine = machineOf(name, version);
  const founders = MACHINES[name];
  const settings = { ...(name === 'machine-log' ? WITHOUT_SNAPSHOT : SETTINGS), levelDelayMs: 100 };
  const nodes = await Promise.all(
    Object.entries(founders).map(([id, how]) => {
      const place = placeOf(name, id, directory, how, peersOf(founders));
      return Holdfast.start({ ...place, settings, stateMachine: machine.create() });
    }),
  );
  const inForce = name === 'machine-raw' ? RAW_VERSION : version;
  await until('the version in force', () =>
    // Absent while nobody knows more than the first version.
    nodes.every((node) => (node.status().machine?.version ?? 1) === inForce),
  );
  return { nodes, calls: machine.use(nodes[0]) };
}

async function refusedCommand(calls) {
  const error = await calls.propose({ type: 'throw' }).catch((thrown) => thrown);
  if (error.code !== 'invalid-command') throw new Error('a command was not refused');
}

/** Commands of each kind, with a tail after the last snapshot. */
export async function fillMachines(name, calls, round) {
  const each = async (type, from, count, value) => {
    const numbers = Array.from({ length: count }, (_, i) => from + i);
    await Promise.all(numbers.map((n) => calls.propose({ type, id: `${round}/${n}`, value })));
  };
  await each('add', 0, 200, LONG);
  await each('finish', 20, 150);
  await each('effect', 200, 5, 'to do');
  if (name !== 'machine-raw') await refusedCommand(calls);
  const [first, second] = await calls.pendingEffects();
  if (first !== undefined) await calls.acknowledge([first.id, second.id]);
  await each('add', 300, 10, 'tail');
}

/** All that can be asked of the state. */
export const readMachines = async (calls) => ({
  state: await calls.query(),
  pending: await calls.pendingEffects(1000),
});
