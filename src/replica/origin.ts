/** The state with which a new cluster begins, for replicas and for one machine. */
import type { Environment } from '../node/index.ts';

export type Origin = 'backup' | 'file' | 'empty' | 'blocked';

export interface OriginFacts {
  readonly mode: 'replica' | 'local';
  /** Whether the option `create` allows a new cluster. */
  readonly mayCreate: boolean;
  /** Whether the storage of the option `backups` has one. */
  readonly hasBackup: boolean;
  /** Whether the option `restore` is set. */
  readonly hasFile: boolean;
}

export function chooseOrigin({ mode, mayCreate, hasBackup, hasFile }: OriginFacts): Origin {
  // On one machine, a restore would supersede the store on a volume that is only mounted late.
  if (hasBackup && (mayCreate || mode === 'replica')) return 'backup';
  if (!mayCreate) return 'blocked';
  return hasFile ? 'file' : 'empty';
}

/** Has the chosen state written into an empty store, and resolves to the choice. */
export async function writeOrigin(
  facts: OriginFacts,
  writers: Readonly<Record<Exclude<Origin, 'blocked'>, () => Promise<unknown> | undefined>>,
  environment: Environment,
): Promise<Origin> {
  const origin = chooseOrigin(facts);
  if (origin !== 'blocked') await writers[origin]();
  if (origin === 'backup' && facts.hasFile) {
    const remedy =
      'To begin from that file, stop all processes, and run `holdfast snapshot revert`';
    environment.log('warn', `\`restore\` is ignored, since there are backups. ${remedy}`);
  }
  return origin;
}
