/** Recognizes a process that runs in production. */
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Variables } from '../settings/variable-names.ts';
import { isLocalPreview } from './vite.ts';

/** A variable that each platform sets in the processes that it runs. */
const PLATFORMS = {
  KUBERNETES_SERVICE_HOST: 'Kubernetes',
  ECS_CONTAINER_METADATA_URI_V4: 'Amazon ECS',
  ECS_CONTAINER_METADATA_URI: 'Amazon ECS',
  AWS_LAMBDA_FUNCTION_NAME: 'AWS Lambda',
  K_SERVICE: 'Cloud Run',
  CLOUD_RUN_JOB: 'Cloud Run',
  FLY_MACHINE_ID: 'Fly.io',
  RENDER_SERVICE_ID: 'Render',
  RAILWAY_REPLICA_ID: 'Railway',
  DYNO: 'Heroku',
  VERCEL_REGION: 'Vercel',
};

/** Returns what shows that this process runs in production, if anything does. */
export function signOfProduction(variables: Variables): string | undefined {
  const [variable, platform] = Object.entries(PLATFORMS).find(([one]) => variables[one]) ?? [];
  if (variable !== undefined) return `on ${platform} (${variable} is set)`;
  if (isLocalPreview()) return undefined;
  if (!variables['NODE_ENV'] && isBuiltSvelteKit()) return 'from a build of SvelteKit';
  return variables['NODE_ENV']?.trim() === 'production' ? 'with NODE_ENV=production' : undefined;
}

/** The server that SvelteKit's adapter builds sets no NODE_ENV. */
function isBuiltSvelteKit(): boolean {
  const main = process.argv[1] ?? '.';
  const folder = basename(main) === 'index.js' ? join(main, '..') : main;
  return ['handler.js', 'client/_app'].every((name) => existsSync(join(folder, name)));
}
