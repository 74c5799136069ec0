import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import type { Revision } from '../schema/basics.ts';
import { registryError } from '../limit-checks.ts';
import { after, type Progress, type Steps } from '../steps.ts';
import type { Compaction } from '../store/compaction.ts';

/**
 * How long the automatic history limits are suspended after a client compacts with `takesOver`.
 * Kubernetes renews this by compacting every 5 minutes. After a one-off compaction, the limits must
 * resume.
 */
const TAKEOVER_MS = 3_600_000;

export function compact(
  { state, node }: ExecutionContext,
  command: CommandOf<'compact'>,
): Progress {
  const { store, compaction } = state;
  const { revision, takesOver = false } = command;
  if (revision > store.revision) {
    return registryError(
      'invalid-argument',
      `revision ${revision} is yet to come: the latest is ${store.revision}`,
    );
  }
  // With `takesOver`, compare with the last such compaction only, so that automatic compactions
  // never cause a `compacted` error for the client that manages history.
  const reached = takesOver ? compaction.takeover.revision : compaction.compactRevision;
  if (revision <= reached) {
    return registryError('compacted', `history is compacted to revision ${reached} already`);
  }
  if (takesOver) compaction.takeover = { revision, until: store.time + TAKEOVER_MS };
  const last = (takesOver ? revision - 1 : revision) as Revision;
  return after(compactTo(compaction, last), () => {
    // A client's compaction (`node` is empty for the leader's own) also clears the summary of
    // deletes up to `last`. Without that summary, an idle watch cannot resume from there.
    if (node !== '') compaction.deletes.forgetUpTo(last);
    return { type: 'done', revision: store.revision };
  });
}

export function* compactTo(compaction: Compaction, revision: Revision): Steps<void> {
  while (!compaction.compactTo(revision)) yield;
}
