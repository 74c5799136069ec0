/** The state with which a new cluster begins, for replicas and for one machine. */

export type Origin = 'backup' | 'file' | 'empty';

export interface OriginFacts {
  /** Whether the storage of the option `backups` has one. */
  readonly hasBackup: boolean;
  /** Whether the option `restore` is set. */
  readonly hasFile: boolean;
}

export function chooseOrigin({ hasBackup, hasFile }: OriginFacts): Origin {
  if (hasBackup) return 'backup';
  return hasFile ? 'file' : 'empty';
}

/** Has the chosen state written into an empty store, and resolves to the choice. */
export async function writeOrigin(
  facts: OriginFacts,
  writers: Readonly<Record<Origin, () => Promise<unknown> | undefined>>,
): Promise<Origin> {
  const origin = chooseOrigin(facts);
  await writers[origin]();
  return origin;
}
