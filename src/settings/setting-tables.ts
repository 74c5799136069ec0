/**
 * The tables of all settings and limits, keyed by the option of `Holdfast.start` that takes them.
 * The command line and the manual are derived from them. The package does not export this module.
 */
import { NODE_SETTING_TABLE } from './node/index.ts';
import { CLUSTER_LIMIT_TABLE } from './registry/index.ts';
import { SERVICE_LIMIT_TABLE } from './server/index.ts';

export const SETTING_TABLES: {
  readonly settings: typeof NODE_SETTING_TABLE;
  readonly limits: typeof CLUSTER_LIMIT_TABLE;
  readonly serviceLimits: typeof SERVICE_LIMIT_TABLE;
} = {
  settings: NODE_SETTING_TABLE,
  limits: CLUSTER_LIMIT_TABLE,
  serviceLimits: SERVICE_LIMIT_TABLE,
};
