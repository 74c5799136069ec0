/** Describes where a process runs. No other module reads NODE_ENV or a platform's variables. */
import { existsSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import type { Variables } from '../../settings/variable-names.ts';
import type { Start } from '../../stores/start-rule.ts';
import { platformOf, type Platform } from './platforms.ts';
import { isLocalPreview, withEnvFiles } from './vite.ts';

/** What a process sees of itself. */
export interface HostFacts {
  readonly variables: Variables;
  /** The path of the main script, relative to the working directory. */
  readonly script?: string;
  /** A server that its variables do not show: a built one, or `vite preview` on loopback. */
  readonly server?: 'sveltekit' | 'nitro' | 'local-preview' | undefined;
}

export interface Host {
  readonly server: HostFacts['server'];
  /** Whether a framework runs the program's modules only to build them. */
  readonly isBuild: boolean;
  readonly isTest: boolean;
  /** Whether NODE_ENV says so, as under a development server. */
  readonly isDevelopment: boolean;
  readonly isProduction: boolean;
  /** Whether more than a secret shows production. Only that is recorded beside the backups. */
  readonly isSurelyProduction: boolean;
  /** Why a service must choose `discover` or `endpoints` here, as in "this process runs ...". */
  readonly needsMode: string | undefined;
  /** The platform whose variables are set. A tool on a laptop may only emulate it. */
  readonly platform: Platform | undefined;
  /** The same, unless it is emulated. */
  readonly deployedOn: Platform | undefined;
}

/** The tools of platforms set these on a laptop. */
const EMULATORS = ['AWS_SAM_LOCAL', 'IS_OFFLINE', 'IS_LOCAL', 'FUNCTIONS_EMULATOR', 'NETLIFY_DEV'];

export function describeHost(facts: HostFacts): Host {
  const { variables, script = '', server } = facts;
  const platform = platformOf(variables);
  const isDevelopment = variables['NODE_ENV'] === 'development';
  // Children of a test inherit the variable of `node --test`.
  const isTestFile = !!variables['NODE_TEST_CONTEXT'] && /(\b|_)(test|spec)s?\b/.test(script);
  const isTest = variables['NODE_ENV'] === 'test' || isTestFile;
  const isEmulated =
    isDevelopment ||
    variables['VERCEL_REGION'] === 'dev1' ||
    EMULATORS.some((name) => variables[name]);
  const sign = signOfProduction(facts, platform);
  // Docker Compose and pm2 set no variable of their own.
  const hasSecret = !!(variables['HOLDFAST_SECRET'] || variables['HOLDFAST_SECRET_FILE']);
  const isLocal = isDevelopment || isTest || server === 'local-preview';
  return {
    server,
    isBuild: variables['NEXT_PHASE'] === 'phase-production-build' || !!variables['SVELTEKIT_FORK'],
    isTest,
    isDevelopment,
    isProduction: sign !== undefined || (hasSecret && !isLocal),
    isSurelyProduction: sign !== undefined,
    needsMode: isTest ? undefined : (sign ?? (hasSecret ? 'with a secret' : undefined)),
    platform,
    deployedOn: isEmulated ? undefined : platform,
  };
}

function signOfProduction(
  { variables, server }: HostFacts,
  platform: Platform | undefined,
): string | undefined {
  const variable = platform?.signs.find((one) => variables[one]);
  if (platform !== undefined) return `on ${platform.name} (${variable} is set)`;
  if (server === 'local-preview') return undefined;
  if (server === 'sveltekit' && !variables['NODE_ENV']) return 'from a build of SvelteKit';
  return variables['NODE_ENV']?.trim() === 'production' ? 'with NODE_ENV=production' : undefined;
}

/** The result is not cached, since a program may load its variables after its imports. */
export function thisHost(variables: Variables = process.env): Host {
  const main = process.argv[1] ?? '.';
  return describeHost({ variables, script: relative('.', main), server: serverOf(main) });
}

/** Returns the variables that a service reads. */
export function serviceVariables(): Variables {
  return process.env['NODE_ENV'] === 'development' ? withEnvFiles(process.env) : process.env;
}

function serverOf(main: string): HostFacts['server'] {
  if (isLocalPreview()) return 'local-preview';
  // Nuxt builds its server with Nitro.
  if ('_importMeta_' in globalThis) return 'nitro';
  const folder = basename(main) === 'index.js' ? join(main, '..') : main;
  const isSvelteKit = ['handler.js', 'client/_app'].every((name) => existsSync(join(folder, name)));
  return isSvelteKit ? 'sveltekit' : undefined;
}

/** Returns what `start-rule.ts` needs to know of a host. */
export function stageOf({ isTest, isProduction, isDevelopment, server }: Host): Start['stage'] {
  if (isTest) return 'test';
  // A server that Nitro has built sets no NODE_ENV.
  return isProduction || (server === 'nitro' && !isDevelopment) ? 'production' : undefined;
}
