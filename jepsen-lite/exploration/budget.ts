/**
 * The maximum number of events of each kind along one explored path. Message deliveries and disk
 * writes are not limited.
 */

export interface Budget {
  /** Timeouts: time passes until a node campaigns, or until a leader sends heartbeats. */
  readonly timeouts: number;
  readonly commands: number;
  readonly reads: number;
  /** Crashes: a node restarts with only the state on its disk. */
  readonly crashes: number;
  /** Slow writes: a disk write completes in a later step than the one that began it. */
  readonly slowWrites: number;
  /** Partitions: one node is isolated until a later step reconnects it. */
  readonly cuts: number;
  readonly losses: number;
  /** Duplicates: a message is delivered twice. */
  readonly repeats: number;
  /** How often a leader is asked to transfer leadership to a given node. */
  readonly transfers: number;
  /**
   * How often a leader is asked to remove a voter, or to demote it to a learner until it has caught
   * up.
   */
  readonly changes: number;
  /** How often a node saves a snapshot, and drops the log before it. */
  readonly snapshots: number;
  /** Ticks that advance the clocks of all nodes at once. They are needed to check lease reads. */
  readonly ticks: number;
}

export type Item = keyof Budget;

export interface Setting {
  readonly nodes: number;
  readonly budget: Budget;
  /**
   * Whether to begin with empty nodes, rather than with a leader whose first entry is committed
   * everywhere.
   */
  readonly isEmpty: boolean;
  /** Limits each append request to one log entry. */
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

/** Converts a field name to its command-line option: `slowWrites` becomes `--slow-writes`. */
export function optionName(name: string): string {
  const words = name
    .replace(/^is/, '')
    .replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  return `--${words.replace(/^-/, '')}`;
}

/** The budget's items, in the order in which `packed` encodes them. */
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
/** The largest count that a budget allows for one item, since it is packed into four bits. */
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
