/** Runs scenarios side by side, each in its own namespace, on one new control plane. */
import { join } from 'node:path';
import type { Lab } from '../lab.ts';
import { forEach, until } from '../waits.ts';
import { Kubelet } from './kubelet.ts';
import { SCENARIOS } from './scenarios.ts';
import { Service } from './service.ts';

const SHOWN_LINES = 150;

async function startPlane(lab: Lab): Promise<void> {
  // The other steps leave Pods and a node that no kubelet runs.
  await (await lab.newNodes(1)).start();
  await lab.running();
}

/** Resolves to whether the scenario has passed. */
async function passes(service: Service): Promise<boolean> {
  const { namespace: name, api } = service;
  try {
    await api.call('POST', '/api/v1/namespaces', { metadata: { name } });
    await until('an account', () => api.get(`/api/v1/namespaces/${name}/serviceaccounts/default`));
    const note = await SCENARIOS[name]!(service);
    console.log(`          ${name}, in ${service.seconds.toFixed(0)} s: ${note}`);
    return true;
  } catch (error) {
    const last = service.log.slice(-SHOWN_LINES).map((line) => line.slice(0, 400));
    console.error(`--- the end of the log of ${name}\n${last.join('\n')}\nFAILED ${name}:`, error);
    return false;
  } finally {
    await service.remove();
  }
}

/** @param logs a folder that receives the log of each scenario */
export async function runScenarios(
  lab: Lab,
  names: readonly string[],
  logs?: string,
): Promise<string> {
  await startPlane(lab);
  const kubelet = await Kubelet.start(lab.plane.api, lab.programs);
  const services = new Map<string, Service>();
  kubelet.onLine = ({ metadata }, line) => {
    services.get(metadata.namespace)?.note(metadata.name, line);
  };
  const failed: string[] = [];
  const run = async (i: number): Promise<void> => {
    const name = names[i]!;
    const service = new Service(lab, kubelet, name, logs && join(logs, `${name}.log`));
    services.set(name, service);
    if (!(await passes(service))) failed.push(name);
  };
  try {
    await forEach(names.length, run);
  } finally {
    await kubelet.stop();
  }
  if (failed.length > 0) throw new Error(`these scenarios have failed: ${failed.join(', ')}`);
  return `${names.length} scenarios have passed`;
}
