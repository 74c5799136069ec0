/** What a run and the processes of its service agree on. */
export const NAME = 'shop';
export const SESSION_TTL_MS = 10_000;
/** The variable that is set if replicas of 0.8.0 keep their data in memory. */
export const OLD_IN_MEMORY = 'UPGRADE_OLD_IN_MEMORY';
/** The variable with the path of the ledger. */
export const LEDGER = 'UPGRADE_LEDGER';
