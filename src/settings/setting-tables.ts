/**
 * The tables of all settings and limits, keyed by the option of `Holdfast.start` that takes them.
 * The command line and the manual are derived from them. The package does not export this module.
 */
import { mapSettings, type Setting } from '../base/index.ts';
import { NODE_SETTING_TABLE } from '../node/index.ts';
import { CLUSTER_LIMIT_TABLE } from '../registry/index.ts';
import { SERVICE_LIMIT_TABLE } from '../server/index.ts';
import { FLAG_NAMES } from './table.ts';

export const SETTING_TABLES: {
  readonly settings: typeof NODE_SETTING_TABLE;
  readonly limits: typeof CLUSTER_LIMIT_TABLE;
  readonly serviceLimits: typeof SERVICE_LIMIT_TABLE;
} = {
  settings: NODE_SETTING_TABLE,
  limits: CLUSTER_LIMIT_TABLE,
  serviceLimits: SERVICE_LIMIT_TABLE,
};

type Group = keyof typeof SETTING_TABLES;

// Omit the client limit `maxCommandBytes`, which is derived from the node setting of the same name.
const { maxCommandBytes: _, ...serviceLimits } = SERVICE_LIMIT_TABLE;

/** The settings that `--set` takes, by the option that they belong in. */
export const GROUP_TABLES: Readonly<Record<Group, Readonly<Record<string, Setting>>>> = {
  ...SETTING_TABLES,
  serviceLimits,
};

/** The setting names that belong in each nested option of `Holdfast.start`. */
export const GROUPS: Readonly<Record<Group, readonly string[]>> = mapSettings(
  GROUP_TABLES,
  (table) => Object.keys(table),
);

/** The names of all settings, as flags, `--set` and files write them. */
export const SETTING_NAMES: readonly string[] = [...FLAG_NAMES, ...Object.values(GROUPS).flat()];
