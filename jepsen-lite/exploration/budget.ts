/** What may happen in an exploration, and how often. Messages and writes are not limited. */

export interface Budget {
  /** Time passes until a node campaigns, or a leader sends heartbeats. */
  readonly timeouts: number;
  readonly commands: number;
  readonly reads: number;
  /** A node crashes, and starts again with what its disk has. */
  readonly crashes: number;
  /** A write completes later than the step that began it. */
  readonly slowWrites: number;
  /** A node is cut off, until it is connected again. */
  readonly cuts: number;
  readonly losses: number;
  /** A message is delivered twice. */
  readonly repeats: number;
  /** A leader is asked to transfer leadership to a certain node. */
  readonly transfers: number;
  /** A leader is asked to remove a voter, or to demote it to a learner until it has caught up. */
  readonly changes: number;
  /** A node saves a snapshot, and drops the log before it. */
  readonly snapshots: number;
  /** Time passes for all nodes at once. This shows which reads a lease allows. */
  readonly ticks: number;
}

export type Item = keyof Budget;

export interface Setting {
  readonly nodes: number;
  readonly budget: Budget;
  /** Begin with empty nodes; otherwise with a leader whose first entry is committed everywhere. */
  readonly isEmpty: boolean;
  /** A message has one entry at most. */
  readonly singleEntries: boolean;
}

/** A partial setting: omitted fields are 0 or false, and there are three nodes by default. */
export type Plan = Partial<Budget> & Partial<Omit<Setting, 'budget'>>;

export const DEFAULT_PLAN: Plan = { timeouts: 1, commands: 1, crashes: 1 };

export function settingOf(plan: Plan): Setting {
  const { nodes = 3, isEmpty = false, singleEntries = false } = plan;
  const budget = Object.fromEntries(ITEMS.map((item) => [item, plan[item] ?? 0]));
  return { nodes, isEmpty, singleEntries, budget: budget as Record<Item, number> };
}

/** The plan as options of `jepsen-lite explore`. */
export function optionsText(plan: Plan): string {
  return Object.entries(plan)
    .map(([name, value]) => `${optionName(name)}${value === true ? '' : ` ${value}`}`)
    .join(' ');
}

/** `--slow-writes` for `slowWrites`. */
export function optionName(name: string): string {
  const words = name
    .replace(/^is/, '')
    .replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  return `--${words.replace(/^-/, '')}`;
}

/** Names in the order in which they are packed. */
export const ITEMS: readonly Item[] = [
  'timeouts',
  'commands',
  'reads',
  'crashes',
  'slowWrites',
  'cuts',
  'losses',
  'repeats',
  'transfers',
  'changes',
  'snapshots',
  'ticks',
];
/** The maximum of each item. */
export const MAX_PER_ITEM = 15;
export const MAX_NODES = 5;

/** What is left of a budget, as one number: four bits for each item. */
export type Left = number;

const UNITS = Object.fromEntries(
  ITEMS.map((item, at) => [item, (MAX_PER_ITEM + 1) ** at]),
) as Readonly<Record<Item, number>>;

export function packed(budget: Budget): Left {
  return ITEMS.reduce((sum, item) => sum + budget[item] * UNITS[item], 0);
}

export function leftOf(left: Left, item: Item): number {
  return Math.floor(left / UNITS[item]) % (MAX_PER_ITEM + 1);
}

export function spent(left: Left, item: Item): Left {
  return left - UNITS[item];
}
