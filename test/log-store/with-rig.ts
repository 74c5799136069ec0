import { Rig } from '../../src/log-store/conformance/rig.ts';
import type { CreateStore } from '../../src/log-store/conformance/options.ts';

/** A rig for tests outside the conformance suite. It is cleaned up when `use` ends. */
export async function withRig(
  create: CreateStore,
  use: (rig: Rig, directory: string) => Promise<void>,
): Promise<void> {
  const rig = new Rig({ create });
  try {
    await use(rig, rig.directory());
  } finally {
    await rig.dispose();
  }
}
