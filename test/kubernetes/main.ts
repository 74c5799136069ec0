/**
 * `npm run test:kubernetes`: the control plane of Kubernetes on three nodes with client
 * certificates, and the move from a real etcd. The last step, `embedded`, runs the scenarios of
 * `deploy/kubernetes-embedded`. Exits with 1 at the first step that fails.
 *
 * - `--steps a,b`: only these
 * - `--scenarios a,b`: only these of the step `embedded`
 * - `--logs FOLDER`: an existing folder that receives the log of each scenario
 * - `--programs FOLDER`: the programs of Kubernetes and etcd 3.4, instead of those from conda-forge
 */
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { etcdIn, newestEtcd } from '../../bench/peers/newest-etcd.ts';
import { Guard } from '../../jepsen-lite/real/guard.ts';
import { runsThird, thirdOf } from '../support/thirds.ts';
import { runScenarios } from './embedded/run.ts';
import { SCENARIOS } from './embedded/scenarios.ts';
import { kill, roll } from './faults.ts';
import { kubeadm } from './kubeadm.ts';
import { Lab, type Step } from './lab.ts';
import { back, move, snapshot } from './moves.ts';
import { install, Programs } from './programs.ts';
import { lists, pods, secrets } from './workload.ts';

/** After `move`, the other steps use the cluster that it has restored. */
const STEPS: Record<string, Step> = {
  kubeadm,
  snapshot,
  move,
  pods,
  lists,
  kill,
  roll,
  back,
  secrets,
  embedded: (lab) => runScenarios(lab, scenarios, values.logs),
};
const BAD_LINE = /.*(Cache consistency check failed|Observed a panic).*/;
const SHOWN_LINES = 25;

function showLogs({ programs, current }: Lab): void {
  const logs = Array.from(programs.logs(), ([name, log]) => [name, log.split('\n')] as const);
  const ofNodes = current?.cluster.ids.map((id) => [id, current.cluster.log(id)] as const) ?? [];
  for (const [name, lines] of [...logs, ...ofNodes]) {
    const last = lines.slice(-SHOWN_LINES).map((line) => line.slice(0, 400));
    console.error(`--- the end of the log of ${name}\n${last.join('\n')}`);
  }
}

async function runSteps(lab: Lab, names: readonly string[]): Promise<void> {
  try {
    for (const [name, step] of Object.entries(STEPS)) {
      if (!names.includes(name)) continue;
      const note = await step(lab).catch((cause: unknown) => {
        throw new Error(`the step ${name} has failed`, { cause });
      });
      console.log(`${(performance.now() / 1_000).toFixed(1).padStart(6)} s  ${name}: ${note}`);
    }
    assert.equal(lab.programs.logs().get('kube-apiserver')?.match(BAD_LINE)?.[0], undefined);
  } catch (error) {
    showLogs(lab);
    throw error;
  } finally {
    await lab.stop();
  }
}

function chosen(flag: 'steps' | 'scenarios', all: string[], usual: string[]): string[] {
  const given = values[flag]?.split(',') ?? usual;
  if (given.every((name) => all.includes(name))) return given;
  throw new Error(`--${flag}: choose from ${all.join(', ')}`);
}

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: { steps: text, scenarios: text, logs: text, programs: text },
});
// The steps before `embedded` build on each other, so one third has them all.
const usualSteps = runsThird(2) ? Object.keys(STEPS) : ['embedded'];
const names = chosen('steps', Object.keys(STEPS), usualSteps);
const scenarios = chosen('scenarios', Object.keys(SCENARIOS), thirdOf(Object.keys(SCENARIOS)));
const folder = resolve(values.programs ?? install());
const etcds = { oldest: etcdIn(folder), newest: newestEtcd() };
// Nothing is installed from here on, and reading these certificates slows the start of each node.
delete process.env['NODE_EXTRA_CA_CERTS'];
const directory = mkdtempSync(join(tmpdir(), 'holdfast-kubernetes-'));
const guard = Guard.start(directory);
try {
  await runSteps(await Lab.prepare(new Programs(folder, directory, guard), etcds), names);
} finally {
  await guard.close();
}
console.log('Kubernetes finds what it expects');
