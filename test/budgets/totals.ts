/** The counts of the current case, for all nodes together. `timers` are those that fired. */
export const totals = { messages: 0, syncs: 0, writes: 0, bytes: 0, timers: 0 };
