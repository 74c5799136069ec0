/** Checks that a replay file names only nodes and clients that the run has. */
import { LEADER, type Fault } from '../faults/fault.ts';
import { nodeName } from './cluster.ts';
import { lastClient, sharesOf, type Configuration } from './configuration.ts';
import { neighbourNames } from './neighbour.ts';
import type { WholeSchedule } from './run.ts';

/** An unknown node or client in a replay file: its JSON path, and the error message. */
export interface AbsentName {
  readonly path: readonly (string | number)[];
  readonly rule: string;
}

/** The first named node or client that does not exist. */
export function absentName(schedule: WholeSchedule): AbsentName | undefined {
  const { configuration, faults, operations } = schedule;
  const nodes = nodesOf(schedule);
  for (const [i, fault] of faults.entries()) {
    const found = absentNode(fault, nodes) ?? absentClient(fault, configuration);
    if (found !== undefined) return { ...found, path: ['faults', i, ...found.path] };
  }
  const { clients } = configuration;
  const last = lastClient(configuration);
  const shares = sharesOf(configuration);
  const listed = new Set<number>();
  for (const [at, share] of shares.entries()) {
    const path = ['configuration', 'mix', at, 'clients'];
    for (const client of share.clients) {
      if (client >= clients) return { path, rule: noClient(client, clients) };
      if (listed.has(client)) return { path, rule: `client ${client} is listed twice` };
      listed.add(client);
    }
  }
  const lasts = shares.map((_, at) => last + at);
  const i = operations.findIndex(({ client }) => client >= clients && !lasts.includes(client));
  if (i < 0) return undefined;
  const known = noClient(operations[i]!.client, clients);
  const text = `${known}, and ${lasts.join(', ')} for the last calls`;
  return { path: ['operations', i, 'client'], rule: text };
}

/**
 * Returns the names of all nodes of the run, including a node that may join, which gets the next
 * number.
 */
function nodesOf({ configuration, faults }: WholeSchedule): readonly string[] {
  const joins = faults.some((fault) => fault.type === 'membership' && fault.how === 'join');
  const count = configuration.nodes + (joins ? 1 : 0);
  const neighbours = configuration.extras?.includes('neighbour') === true ? neighbourNames : [];
  return [...Array.from({ length: count }, (_, i) => nodeName(i)), ...neighbours];
}

function absentNode(fault: Fault, nodes: readonly string[]): AbsentName | undefined {
  for (const { path, name, known } of namesOf(fault, nodes)) {
    if (known.includes(name)) continue;
    return { path, rule: `there is no node '${name}'; it can be ${known.join(', ')}` };
  }
  return undefined;
}

interface NamedNode {
  readonly path: readonly (string | number)[];
  readonly name: string;
  readonly known: readonly string[];
}

function namesOf(fault: Fault, known: readonly string[]): NamedNode[] {
  if ('links' in fault) {
    return fault.links.flatMap((link, i) =>
      link.map((name, side) => ({ path: ['links', i, side], name, known })),
    );
  }
  const named: NamedNode[] = [];
  if ('node' in fault) named.push({ path: ['node'], name: fault.node, known: [LEADER, ...known] });
  if ('from' in fault) named.push({ path: ['from'], name: fault.from, known });
  if ('to' in fault) named.push({ path: ['to'], name: fault.to, known });
  return named;
}

function absentClient(fault: Fault, { clients }: Configuration): AbsentName | undefined {
  if (!('client' in fault) || fault.client < clients) return undefined;
  return { path: ['client'], rule: noClient(fault.client, clients) };
}

function noClient(client: number, clients: number): string {
  const there = clients === 0 ? 'there are none' : `it can be 0 to ${clients - 1}`;
  return `there is no client ${client}; ${there}`;
}
