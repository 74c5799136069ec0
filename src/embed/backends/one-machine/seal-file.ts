/**
 * The seal of one machine. Replicas keep theirs in the log, but a holder learns only after its node
 * has stopped whether its backup is final. Whoever writes the file has the lock of the store.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { holderFolder } from '../../../log-store/lock/holder-file.ts';
import type { Seal } from '../../../replica/index.ts';

export interface SealFile {
  read(): Seal | undefined;
  write(seal: Seal): void;
}

export function sealFileOf(data: string): SealFile {
  const file = join(holderFolder(data), 'seal');
  const read = (): Seal | undefined => {
    if (!existsSync(file)) return undefined;
    // A crash may have left the file empty.
    return readFileSync(file, 'utf8') === 'open' ? 'open' : 'closed';
  };
  const write = (seal: Seal): void => {
    if (read() !== seal) writeFileSync(file, seal, { flush: true });
  };
  return { read, write };
}
