/** The hosting platforms that `host.ts` can recognize, and what their deploys allow. */
import type { Variables } from '../../settings/variable-names.ts';

/**
 * Where the processes of one machine (`local`) keep their data and locks through a deploy.
 *
 * - `never`: instances come and go side by side, and share no disk.
 * - `with-disk`: without a disk, the old instance stops only once the new one is ready.
 * - `enforced-by-disk`: the platform runs a service with a disk as one instance.
 * - `one-instance`: the user must keep the service to one instance at a time.
 */
export type LocalRule = 'never' | 'with-disk' | 'enforced-by-disk' | 'one-instance';

export interface Platform {
  readonly name: string;
  /** The platform sets one of these in the processes that it runs. */
  readonly signs: readonly string[];
  readonly local: LocalRule;
  /** Which variables a service needs there. */
  readonly remedy: string;
  /** The seconds between the signal and the kill, and their variable, if the default has none. */
  readonly grace?: { readonly variable: string; readonly seconds: number };
  /** Differs between production and its previews, which get a copy of its variables. */
  readonly environment?: string | undefined;
  /** Whether the variables show the preview of a pull request. */
  readonly isPreview?: boolean;
  /** The name at which a release command, which gets no volume, reaches the running instance. */
  readonly privateName?: string | undefined;
  /** Whether the variables show that this process is a release command, or a one-off command. */
  readonly isCommand?: boolean;
}

export const AS_CLIENT: string =
  'Run the same program on servers that stay up, and set HOLDFAST_ENDPOINTS to their addresses, ' +
  'with their HOLDFAST_SECRET';
const ON_VOLUME =
  'A single instance with a volume can have HOLDFAST_DISCOVER=local instead, with HOLDFAST_DATA ' +
  'on that volume. Set the secret and the backups there too: they carry the data to later replicas';
const RAILWAY_GRACE = 'RAILWAY_DEPLOYMENT_DRAINING_SECONDS';
const FLY_SETTINGS = 'In fly.toml, set kill_timeout = 30 and auto_stop_machines = "off"';

function asReplicas(name: string): string {
  const disks = 'HOLDFAST_DATA to a volume for each replica';
  const few = 'With fewer than three, also set HOLDFAST_VOTERS=1';
  return `Set HOLDFAST_DISCOVER=dns:${name}:7400 and HOLDFAST_SECRET, and ${disks}. ${few}`;
}

/** The remedy where several instances cannot have a disk each. */
function withoutDisks(name: string): string {
  const risk = 'If a crash may lose the last writes, and wait for a person';
  const variables = 'HOLDFAST_SECRET, HOLDFAST_BACKUPS and HOLDFAST_MAY_LOSE_DATA=true';
  return `${AS_CLIENT}. ${risk}, set HOLDFAST_DISCOVER=dns:${name}:7400, ${variables} instead`;
}

function platformsFor(variables: Variables): readonly Platform[] {
  const flyName = `${variables['FLY_APP_NAME'] || 'APP'}.internal`;
  const renderName = variables['RENDER_DISCOVERY_SERVICE'] || 'SERVICE-discovery';
  const railwayName = variables['RAILWAY_PRIVATE_DOMAIN'] || 'SERVICE.railway.internal';
  const privateSpaceName = variables['HEROKU_DNS_FORMATION_NAME'];
  const hasNoPort = ['worker', 'cron'].includes(variables['RENDER_SERVICE_TYPE'] ?? '');
  const isPreview = variables['IS_PULL_REQUEST'] === 'true';
  return [
    {
      name: 'Amazon ECS',
      signs: ['ECS_CONTAINER_METADATA_URI_V4', 'ECS_CONTAINER_METADATA_URI'],
      local: 'one-instance',
      remedy: `${withoutDisks('NAME')}. NAME is the service's in Cloud Map`,
    },
    {
      name: 'Fly.io',
      signs: ['FLY_MACHINE_ID'],
      local: 'one-instance',
      remedy: `${asReplicas(flyName)}. ${FLY_SETTINGS}. ${ON_VOLUME}`,
      privateName: flyName,
      isCommand: variables['RELEASE_COMMAND'] === '1',
    },
    {
      name: 'Render',
      signs: ['RENDER_SERVICE_ID'],
      local: hasNoPort ? 'enforced-by-disk' : 'with-disk',
      remedy: hasNoPort
        ? `Set HOLDFAST_ENDPOINTS to the replicas of a web or private service. ${ON_VOLUME}`
        : `${withoutDisks(renderName)}. ${ON_VOLUME}`,
      privateName: hasNoPort ? undefined : renderName,
      environment: isPreview ? variables['RENDER_SERVICE_ID'] : 'production',
      isPreview,
    },
    {
      name: 'Railway',
      signs: ['RAILWAY_REPLICA_ID'],
      local: 'enforced-by-disk',
      remedy: `${withoutDisks(railwayName)}. ${ON_VOLUME}`,
      grace: { variable: RAILWAY_GRACE, seconds: Number(variables[RAILWAY_GRACE] ?? 0) },
      environment: variables['RAILWAY_ENVIRONMENT_ID'],
      isPreview: /\bpr-\d+$/.test(variables['RAILWAY_ENVIRONMENT_NAME'] ?? ''),
      privateName: railwayName,
    },
    {
      name: 'Heroku',
      signs: ['DYNO'],
      local: 'one-instance',
      remedy: privateSpaceName
        ? withoutDisks(privateSpaceName)
        : 'For a single dyno without preboot, set HOLDFAST_DISCOVER=local, HOLDFAST_SECRET, ' +
          'HOLDFAST_BACKUPS=s3://BUCKET/NAME and HOLDFAST_MAY_LOSE_DATA=true. ' +
          `Several dynos cannot reach each other. ${AS_CLIENT}`,
      isCommand: /^(release|run)\./.test(variables['DYNO'] ?? ''),
    },
    // The platforms above may run on Kubernetes, and Knative on it sets the variable of Cloud Run.
    {
      name: 'Kubernetes',
      signs: ['KUBERNETES_SERVICE_HOST'],
      local: 'one-instance',
      remedy: `${asReplicas('NAME')}. NAME is that of a headless Service`,
    },
    { name: 'Cloud Run', signs: ['CLOUD_RUN_JOB'], local: 'one-instance', remedy: AS_CLIENT },
    { name: 'Cloud Run', signs: ['K_SERVICE'], local: 'never', remedy: AS_CLIENT },
    { name: 'AWS Lambda', signs: ['AWS_LAMBDA_FUNCTION_NAME'], local: 'never', remedy: AS_CLIENT },
    { name: 'Vercel', signs: ['VERCEL_REGION'], local: 'never', remedy: AS_CLIENT },
  ];
}

export function platformOf(variables: Variables): Platform | undefined {
  return platformsFor(variables).find(({ signs }) => signs.some((one) => variables[one]));
}
