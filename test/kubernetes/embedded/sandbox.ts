/** What the processes of a Pod see: volumes, variables and a network address. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Api } from '../api.ts';
import type { Container, Pod } from './objects.ts';
import type { PodNetwork } from './pod-network.ts';

const NETWORK = new URL('./pod-network.js', import.meta.url).href;

export interface Sandbox {
  /** The options of Node.js that precede a script. */
  readonly options: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly script: string;
}

export interface SandboxPlan {
  readonly pod: Pod;
  readonly folder: string;
  /** Has a folder for each claim of the Pod's namespace. */
  readonly claims: string;
  readonly network: PodNetwork;
  /** The program in the container's image. */
  readonly program: string;
}

type Variable = NonNullable<Container['env']>[number];

async function valueOf(variable: Variable, api: Api, plan: SandboxPlan): Promise<string> {
  if (variable.valueFrom === undefined) return variable.value ?? '';
  const { secretKeyRef: secret } = variable.valueFrom;
  if (secret !== undefined) {
    const path = `/api/v1/namespaces/${plan.pod.metadata.namespace}/secrets/${secret.name}`;
    return Buffer.from((await api.get(path)).data![secret.key]!, 'base64').toString();
  }
  const fields: Record<string, string | undefined> = {
    'metadata.name': plan.pod.metadata.name,
    'metadata.namespace': plan.pod.metadata.namespace,
    'spec.nodeName': plan.pod.spec.nodeName,
    'status.podIP': plan.network.address,
  };
  const value = fields[variable.valueFrom.fieldRef?.fieldPath ?? ''];
  return value ?? assert.fail(`the source of the variable ${variable.name} is not supported`);
}

/** Returns the folder of each volume, by its name. */
export function volumesOf({ pod, claims }: SandboxPlan): Map<string, string> {
  const pairs = (pod.spec.volumes ?? []).map(({ name, persistentVolumeClaim: claim }) => {
    assert.ok(claim, `the volume ${name} must be claimed`);
    return [name, join(claims, claim.claimName)] as const;
  });
  return new Map(pairs);
}

/** Mounting needs privileges. Instead, paths in variables are rewritten. */
export async function prepareSandbox(api: Api, plan: SandboxPlan): Promise<Sandbox> {
  const { pod, folder, network, program } = plan;
  const [{ env: variables = [], volumeMounts = [] }] = pod.spec.containers;
  mkdirSync(folder, { recursive: true });
  const volumes = volumesOf(plan);
  for (const path of volumes.values()) mkdirSync(path, { recursive: true });
  const mounted = (path: string): string => {
    const mount = volumeMounts.find(({ mountPath }) => `${path}/`.startsWith(`${mountPath}/`));
    return mount ? join(volumes.get(mount.name)!, path.slice(mount.mountPath.length)) : path;
  };
  const script = join(folder, 'main.mjs');
  writeFileSync(script, program);
  const pairs = variables.map(async (one) => [one.name, mounted(await valueOf(one, api, plan))]);
  const env = {
    ...Object.fromEntries(await Promise.all(pairs)),
    HOSTNAME: network.hostname,
    KUBERNETES_SERVICE_HOST: '127.0.0.1',
    POD_NETWORK: JSON.stringify(network),
  };
  return { options: ['--no-deprecation', '--import', NETWORK], env, script };
}
