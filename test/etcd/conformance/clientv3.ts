/** etcd's own client in Go, with its locks and elections, while a leader is killed. */
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { buildGo, GO_PACKAGES } from './go.ts';
import { run, type SuiteContext, type Suite } from './suite.ts';
import { withThreeNodes } from './three-nodes.ts';

const DURATION_S = 15;
/** The leader is killed then, and comes back. */
const KILL_AFTER_MS = 4_000;
const DOWN_MS = 4_000;
const TIMEOUT_MS = 90_000;

export const CLIENTV3: Suite = { name: 'clientv3', packages: GO_PACKAGES, check: runSuite };

async function runSuite(context: SuiteContext): Promise<void> {
  const program = join(context.directory, 'clientv3');
  await buildGo(resolve('test/etcd/conformance/clientv3'), ['build', '-o', program, '.']);
  await withThreeNodes(context, async (cluster, leader) => {
    const options = ['-endpoints', cluster.endpoints.join(','), '-time', `${DURATION_S}s`];
    const checked = run(program, options, { timeout: TIMEOUT_MS }).then(
      ({ stdout }) => stdout,
      // On failure it prints the reason, and exits with an error code.
      (error: Error & { readonly stdout?: string }) => error.stdout || error.message,
    );
    await sleep(KILL_AFTER_MS);
    await cluster.signal(leader, 'SIGKILL');
    await sleep(DOWN_MS);
    cluster.startNode(leader);
    const said = (await checked).trim();
    const isGood = said.includes('"faults":[]');
    context.report(`clientv3 of Go goes on when the leader is killed: ${said}`, isGood);
  });
}
