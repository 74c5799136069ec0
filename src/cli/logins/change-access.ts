import type { Command } from 'commander';
import type { ClusterAccess } from '../../client/index.ts';
import { withClient } from '../context.ts';
import { printResult } from '../output.ts';

/** Connects, and changes users, roles or permissions. `done` is the success message. */
export async function changeAccess(
  command: Command,
  report: Readonly<Record<string, unknown>>,
  change: (access: ClusterAccess) => Promise<void>,
  done = 'OK',
): Promise<void> {
  await withClient(command, async ({ client, options: { format } }) => {
    await change(client.registry.access);
    printResult(format, report, done);
  });
}
