/** Adds a state machine to a running cluster, and then its next version, while clients work. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Guard } from '../../../jepsen-lite/real/guard.ts';
import type { Finding } from '../findings.ts';
import { runSteps, type NamedStep } from '../named-steps.ts';
import { ProgramNodes } from '../program-nodes.ts';
import { Work } from './work.ts';

const MAIN = new URL('./node-main.js', import.meta.url);
const INITIAL_MEMBERS = ['a', 'b', 'c'];
/** A learner. */
const LEARNER = 'd';
/** This node joins while the machine is active. */
const LATE = 'e';
/** Longer than the nodes' `levelDelayMs`. */
const LONG_ENOUGH_MS = 4_000;

export async function upgradeMachines(
  directory: string,
  report: (finding: Finding) => void,
): Promise<void> {
  const guard = Guard.start(directory);
  const nodes = await ProgramNodes.prepare<number>({
    guard,
    directory,
    main: MAIN,
    initialMembers: INITIAL_MEMBERS,
    later: [LEARNER, LATE],
  });
  let work: Work | undefined;
  try {
    for (const id of INITIAL_MEMBERS) nodes.start(id, 0);
    for (const id of INITIAL_MEMBERS) await nodes.ready(id);
    work = await Work.begin(INITIAL_MEMBERS.map((id) => nodes.addressOf(id)));
    await runSteps(stepsOf(nodes, work), report);
  } finally {
    await work?.client.close();
    await nodes.stop();
    await guard.close();
  }
}

function stepsOf(nodes: ProgramNodes<number>, work: Work): readonly NamedStep[] {
  const { client } = work;
  const add = async (id: string): Promise<void> => {
    await client.addMember({ id, address: nodes.addressOf(id), promote: false });
  };
  const replace = async (ids: readonly string[], version: number): Promise<void> => {
    for (const id of ids) await nodes.restart(id, version, id === 'b' ? 'SIGKILL' : 'SIGTERM');
  };
  const active = async (version: number): Promise<void> => {
    await nodes.until(
      `version ${version}`,
      async () => (await machineAt(nodes)).version === version,
    );
    const { counted } = work;
    await nodes.until('commands by it', () => work.counted > counted + 100);
  };
  return [
    [
      'a learner without the machine joins',
      async () => {
        await add(LEARNER);
        nodes.start(LEARNER, 0);
        await nodes.ready(LEARNER);
      },
    ],
    ['all voters get it', () => replace(INITIAL_MEMBERS, 1)],
    ['the learner holds it up', () => holdsUp(nodes, `${LEARNER} does not have it`, 0)],
    ['the learner gets it, and it is in force', () => replace([LEARNER], 1).then(() => active(1))],
    [
      'a node without it joins, and stops with the reason',
      async () => {
        await add(LATE);
        await rejects(nodes, LATE, 0, 'version 1; this program does not have it');
        await active(1);
      },
    ],
    [
      'the node returns with the machine',
      async () => {
        nodes.start(LATE, 1);
        await nodes.ready(LATE);
      },
    ],
    ['all but one get version 2', () => replace([...INITIAL_MEMBERS, LATE], 2)],
    ['the last one holds version 2 up', () => holdsUp(nodes, `${LEARNER} has version 1`, 1)],
    ['it gets version 2, which is in force', () => replace([LEARNER], 2).then(() => active(2))],
    [
      'a node that goes back to version 1 stops with the reason, and returns',
      async () => {
        await nodes.end('c');
        await rejects(nodes, 'c', 1, 'version 2; this program has version 1');
        nodes.start('c', 2);
        await nodes.ready('c');
      },
    ],
    ['each command counted once, by the rules of its place in the log', () => work.check()],
    [
      'all nodes hold the same',
      async () => {
        const { members } = await client.verify();
        const others = members.filter(({ state }) => state !== 'equal');
        if (others.length > 0) throw new Error(JSON.stringify(others));
      },
    ],
  ];
}

interface Seen {
  readonly version: number;
  readonly waitsFor: string;
}

async function machineAt(nodes: ProgramNodes<number>): Promise<Seen> {
  const status = await nodes.statusOf('a');
  return status?.machines?.[0] ?? { version: 0, waitsFor: '' };
}

async function holdsUp(
  nodes: ProgramNodes<number>,
  reason: string,
  version: number,
): Promise<void> {
  await sleep(LONG_ENOUGH_MS);
  const seen = await machineAt(nodes);
  if (seen.version === version && seen.waitsFor === reason) return;
  throw new Error(`version ${seen.version} is in force, and the next waits for ${seen.waitsFor}`);
}

async function rejects(
  nodes: ProgramNodes<number>,
  id: string,
  version: number,
  reason: string,
): Promise<void> {
  const said = await nodes.lastWordsOf(id, version);
  const expected = `this cluster uses machine counter, ${reason}`;
  if (!said.includes(expected)) throw new Error(`it said ${said}, not ${expected}`);
}
