/** Turns the configuration of `serve` into the options of `Holdfast.start`. */
import { HoldfastError } from '../../base/index.ts';
import {
  Holdfast,
  type CheckedOptions,
  type RegistryNodeOptions,
  type ReplicaOptions,
  type ServerTls,
} from '../../index.ts';
import { secretFromVariables, secretInFile } from '../../protocol/index.ts';
import { optionsOf } from '../../settings/options.ts';
import type { ConfigValues } from '../../settings/schema.ts';
import { GROUPS } from '../../settings/setting-tables.ts';
import { readTlsFiles, tlsFiles } from '../logins/tls-files.ts';
import { usageError } from '../exit.ts';
import { readText } from '../streams/text-file.ts';
import type { Given } from './sources.ts';

/**
 * The options of `Holdfast.start` that come from the configuration. The caller adds the store and
 * the options that concern the process itself.
 */
export type OptionsOfConfig = Omit<RegistryNodeOptions, 'store'> | Omit<ReplicaOptions, 'store'>;

/** Builds the start options except for TLS, whose files `tlsOptions` reads. */
export function startOptions(values: ConfigValues): OptionsOfConfig {
  return {
    ...optionsOf(values),
    ...(values.discover === undefined && ofFixedNode(values)),
    clusterName: values.cluster,
    settings: pick(values, GROUPS.settings),
    limits: pick(values, GROUPS.limits),
    serviceLimits: pick(values, GROUPS.serviceLimits),
  } as OptionsOfConfig;
}

function ofFixedNode(
  values: ConfigValues,
): Pick<RegistryNodeOptions, 'id' | 'listen' | 'peers' | 'routes'> {
  const { id = '', listen = '', join, peers, advertise, route } = values;
  return {
    id,
    listen,
    peers: join === true ? {} : (peers ?? { [id]: advertise ?? listen }),
    ...(route === undefined ? {} : { routes: route }),
  };
}

/** Returns those of the settings in `names` that have a value. */
function pick(values: ConfigValues, names: readonly string[]): object {
  const given = Object.entries(values).filter(
    ([name, value]) => names.includes(name) && value !== undefined,
  );
  return Object.fromEntries(given);
}

/**
 * Reads the PEM files and the join token, and builds the option `tls`. It applies to both peers and
 * clients, which share one port.
 */
export async function tlsOptions(values: ConfigValues): Promise<{ tls?: ServerTls }> {
  const { 'peer-certificates': peerCertificates, 'token-file': tokenFile } = values;
  const { 'client-certificates': clientCertificates, 'tls-server-name': serverName } = values;
  const tls = await readTlsFiles(tlsFiles(values));
  if (tls?.ca === undefined) {
    const names = ['peer-certificates', 'token', 'token-file', 'client-certificates'] as const;
    const given = names.find((name) => values[name] !== undefined);
    if (given !== undefined) throw usageError(`--${given} requires --tls-ca`);
  }
  if (tls === undefined) {
    if (serverName !== undefined) throw usageError('--tls-server-name requires --tls-cert');
    return {};
  }
  const { ca, cert, key } = tls;
  if (cert === undefined || key === undefined) {
    throw usageError('a node with --tls-ca needs --tls-cert and --tls-key as well');
  }
  const joinToken =
    tokenFile === undefined ? values.token : (await readText(tokenFile, 'token file')).trim();
  return {
    tls: {
      cert,
      key,
      ...(ca === undefined ? {} : { ca }),
      ...(serverName === undefined ? {} : { serverName }),
      ...(peerCertificates === undefined ? {} : { peerCertificates }),
      ...(clientCertificates === undefined ? {} : { clientCertificates }),
      ...(joinToken === undefined ? {} : { joinToken }),
    },
  };
}

/** Reads the secret. As with settings, the flag overrides the variables, and they the file. */
export function secretOption(given: ReadonlyMap<string, Given>): { secret: string | undefined } {
  const { value, source, place = '' } = given.get('secret-file') ?? {};
  const path = typeof value === 'string' ? value : undefined;
  const env = { ...process.env, HOLDFAST_SECRET_FILE: source === 'environment' ? path : '' };
  const ofVariables = source === 'flag' ? undefined : secretFromVariables(env);
  return { secret: ofVariables ?? (path === undefined ? path : secretInFile(path, place)) };
}

/**
 * Checks that the settings are consistent with each other.
 *
 * @throws HoldfastError `invalid-argument`, with the source of each setting that it names
 */
export function checkOptions(
  options: OptionsOfConfig,
  given: ReadonlyMap<string, Given>,
): CheckedOptions {
  try {
    return Holdfast.check({ ...options, data: '.' });
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    const named = new Set(error.message.match(/[\w-]+/g));
    const locations = [...given]
      .filter(([name, { source }]) => named.has(name) && source !== 'flag')
      .map(([name, { place }]) => `${name} comes from ${place}`);
    throw new HoldfastError(error.code, [error.message, ...locations].join('; '), { cause: error });
  }
}
