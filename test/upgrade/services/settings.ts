/** What a run and the processes of its service agree on. */
export const NAME = 'shop';
export const SESSION_TTL_MS = 10_000;
/** The variable with the path of the ledger. */
export const LEDGER = 'UPGRADE_LEDGER';
