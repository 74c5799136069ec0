/** Loads the code of a node at the first start, since a client or a build does not need it. */
import type * as NodeCode from './node-code.ts';

/** `src/preloaded.ts`, the entry point for bundlers and `require`, replaces this loader. */
export const nodeCode: { load: () => Promise<typeof NodeCode> } = {
  load: () => import('./node-code.ts'),
};
