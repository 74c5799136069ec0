/** The scenarios that are no rows of the table of hosts. */
import { checkMoveToReplicas, checkReleaseCommands } from './volumes.mjs';
import { checkWarnings } from './warnings.mjs';

export const CHECKS = {
  warnings: { run: checkWarnings },
  'release commands': { run: checkReleaseCommands, dns: 'ipv6' },
  'from a volume to replicas': { run: checkMoveToReplicas },
};
