/** The common part of all client commands: the global options, and a connected client. */
import { Command } from 'commander';
import type { ConnectOptions, Discover, HoldfastClient } from '../client/index.ts';
import { HoldfastError, parseAddresses, parseDiscover } from '../base/index.ts';
import { withoutLogin, statusesAt } from './status/cluster-status.ts';
import { usageError } from './exit.ts';
import { readLogin, withLoginOptions } from './logins/login.ts';
import { durationOption, numberOption } from './option-values.ts';
import { type Format, parseFormat } from './output.ts';
import { pathInVariable } from './paths.ts';
import { projectService } from './project-service.ts';
import {
  errorWithFileNames,
  readTlsFiles,
  withFileNames,
  type TlsFlags,
} from './logins/tls-files.ts';
import { examples } from './help.ts';

export { durationOption, limitOption, numberOption, ttlOption } from './option-values.ts';

const DEFAULT_ENDPOINTS = '127.0.0.1:7400,127.0.0.1:7401,127.0.0.1:7402';

interface GlobalOptions {
  /**
   * The nodes' addresses. With `discover`, they are the result of a lookup at the command's start.
   */
  readonly endpoints: readonly string[];
  readonly discover?: Discover;
  readonly format: Format;
  readonly timeoutMs: number;
}

/** Adds the options every client command takes. */
export function withGlobalOptions(program: HoldfastCommand): HoldfastCommand {
  program
    .option(
      '--endpoints <list>',
      'nodes of the cluster to connect to (host:port,...); or set HOLDFAST_ENDPOINTS',
      process.env['HOLDFAST_ENDPOINTS'] ?? DEFAULT_ENDPOINTS,
    )
    .option(
      '--discover <where>',
      'discover replicas at dns:NAME:PORT or srv:NAME instead of using --endpoints; or set ' +
        'HOLDFAST_DISCOVER',
    )
    .option('-w, --write-out <format>', 'simple, json or table', 'simple')
    .option('--timeout <duration>', 'how long to wait for a response', '5s')
    .option(
      '--secret-file <file>',
      "file with the cluster's secret; or set HOLDFAST_SECRET or HOLDFAST_SECRET_FILE",
    )
    .option(
      '--tls-ca <file>',
      'use TLS, and verify nodes with this CA certificate (PEM); or set HOLDFAST_TLS_CA',
    )
    .option(
      '--tls-cert <file>',
      'client certificate (PEM), for a cluster that requires one; or set HOLDFAST_TLS_CERT',
    )
    .option('--tls-key <file>', 'private key (PEM) of --tls-cert; or set HOLDFAST_TLS_KEY')
    .option(
      '--tls-server-name <name>',
      "name to expect in the nodes' certificates, if not their host name; or set " +
        'HOLDFAST_TLS_SERVER_NAME',
    );
  return withLoginOptions(program);
}

/** The output format alone, for commands that need no connection. */
export function globalFormat(command: Command): Format {
  return parseFormat(command.optsWithGlobals<{ writeOut: string }>().writeOut);
}

interface GlobalFlags extends TlsFlags {
  readonly endpoints: string;
  readonly discover?: string;
  readonly secretFile?: string;
  readonly tlsServerName?: string;
  readonly writeOut: string;
  readonly timeout: string;
}

/**
 * Returns where to discover replicas; undefined to use the endpoints. Flags override variables.
 * HOLDFAST_ENDPOINTS overrides HOLDFAST_DISCOVER, which may have been set only for `serve`. With
 * neither, a service that runs in this project comes before the default endpoints.
 */
async function discoverOf(
  command: Command,
  { discover }: GlobalFlags,
): Promise<Discover | undefined> {
  const hasEndpoints = command.getOptionValueSourceWithGlobals('endpoints') === 'cli';
  if (discover !== undefined && hasEndpoints) {
    throw usageError('--endpoints and --discover are two ways to find nodes: give one of them');
  }
  const isOverridden = hasEndpoints || process.env['HOLDFAST_ENDPOINTS'] !== undefined;
  if (discover === undefined && isOverridden) return undefined;
  const where = discover ?? (process.env['HOLDFAST_DISCOVER'] || undefined);
  const isLocal = where === 'local';
  return where === undefined || isLocal ? await projectService(isLocal) : parseDiscover(where);
}

async function globalOptions(command: Command, flags: GlobalFlags): Promise<GlobalOptions> {
  const discover = await discoverOf(command, flags);
  const format = parseFormat(flags.writeOut);
  const timeoutMs = durationOption('--timeout', flags.timeout);
  if (discover !== undefined) {
    const { discoverEndpoints } = await import('../client/connect.ts');
    const endpoints = await discoverEndpoints({ discover, requestTimeout: timeoutMs });
    return { endpoints, discover, format, timeoutMs };
  }
  const endpoints = parseAddresses(flags.endpoints);
  if (endpoints.length === 0) throw usageError('--endpoints names no node: give host:port,...');
  return { endpoints, format, timeoutMs };
}

/**
 * Returns the PEM file names. Missing flags fall back to the variables that `serve` reads too, so
 * that client commands work in a node's container.
 */
function clientFiles(flags: TlsFlags): TlsFlags {
  const tlsCa = flags.tlsCa ?? pathInVariable('HOLDFAST_TLS_CA');
  const tlsCert = flags.tlsCert ?? pathInVariable('HOLDFAST_TLS_CERT');
  const tlsKey = flags.tlsKey ?? pathInVariable('HOLDFAST_TLS_KEY');
  return { tlsCa: tlsCa || undefined, tlsCert: tlsCert || undefined, tlsKey: tlsKey || undefined };
}

/**
 * Reads and checks a client's TLS options; undefined if there are none. `connect` reuses the parsed
 * texts as long as it gets this very object.
 */
async function clientTls(flags: GlobalFlags): Promise<ConnectOptions['tls']> {
  const files = clientFiles(flags);
  const texts = await readTlsFiles(files);
  const serverName = flags.tlsServerName ?? process.env['HOLDFAST_TLS_SERVER_NAME'];
  const tls = serverName ? { ...texts, serverName } : texts;
  const { loadTls, secretTls } = await import('./logins/credentials.ts');
  const secret = await givenSecret(flags);
  if (secret !== undefined) return secretTls({ secret, tls });
  try {
    if (tls !== undefined) loadTls(tls);
    return tls;
  } catch (error) {
    throw errorWithFileNames(error, files);
  }
}

/** Reads the secret from `--secret-file`, or else from the variables. */
export async function givenSecret({ secretFile }: GlobalFlags): Promise<string | undefined> {
  const { secretFromVariables, secretInFile } = await import('./logins/credentials.ts');
  if (secretFile !== undefined) return secretInFile(secretFile, '--secret-file');
  return secretFromVariables({
    HOLDFAST_SECRET: process.env['HOLDFAST_SECRET'],
    HOLDFAST_SECRET_FILE: pathInVariable('HOLDFAST_SECRET_FILE'),
  });
}

/** The option `--session` of commands that act for a session. */
export interface SessionFlag {
  readonly session?: string;
}

/** Converts `--session` to the option `session` of a client call. */
export function sessionFlag({ session }: SessionFlag): { session?: number } {
  return session === undefined ? {} : { session: numberOption('--session', session) };
}

export interface ClientTarget extends GlobalOptions {
  /** The connect options, for commands that open their own connections to single nodes. */
  readonly target: ConnectOptions;
}

export interface ClientContext extends ClientTarget {
  readonly client: HoldfastClient;
}

export interface ClientSetup {
  /**
   * Whether to open a session, so that retried writes are applied only once. Meant for long jobs.
   */
  readonly exactlyOnce?: boolean;
  /** Whether to try the leader first, which alone knows the sessions' remaining TTLs. */
  readonly leader?: boolean;
}

/** A command of `holdfast`. Its subcommands are of the same class. */
export class HoldfastCommand extends Command {
  override createCommand(name?: string): HoldfastCommand {
    return new HoldfastCommand(name);
  }

  /** Adds text to the help, after the options. */
  notes(text: string): this {
    return this.addHelpText('after', text);
  }

  examples(...lines: readonly string[]): this {
    return this.notes(examples(...lines));
  }

  /** The action of a command that has nothing to check before `withClient`. */
  clientAction(
    body: (context: ClientContext, ...args: never[]) => Promise<void>,
    setup?: ClientSetup,
  ): this {
    return this.action((...args) =>
      withClient(this, (context) => body(context, ...(args as never[])), setup),
    );
  }
}

/** Connects, runs `body`, and always closes the client. */
export async function withClient<T>(
  command: Command,
  body: (context: ClientContext) => Promise<T>,
  setup: ClientSetup = {},
): Promise<T> {
  const given = await loginTarget(command);
  // Imported lazily: loading the client takes most of the start-up time, and help or usage errors
  // do not need it.
  const { connect } = await import('../client/index.ts');
  const { discover, target } = given;
  // Pass `discover` on, so that a long-running command can find new nodes when its nodes are gone.
  const where =
    setup.leader === true ? { endpoints: await leaderOr(target) } : discover && { discover };
  let client: HoldfastClient | undefined;
  try {
    client = await connect({ ...target, ...where, exactlyOnce: setup.exactlyOnce ?? false });
    return await body({ ...given, client });
  } catch (error) {
    throw await withOwnDefects(error, target.tls, clientFiles(command.optsWithGlobals()));
  } finally {
    await client?.close();
  }
}

/** Adds the defects of the command's own files to the error of a failed handshake. */
async function withOwnDefects(
  error: unknown,
  tls: ConnectOptions['tls'],
  files: TlsFlags,
): Promise<unknown> {
  if (!(error instanceof HoldfastError) || error.code !== 'wrong-certificate') return error;
  const { clientDefects } = await import('../protocol/index.ts');
  const defects = clientDefects(tls ?? {}).map((line) => withFileNames(line, files));
  error.message = [error.message, ...defects].join('; ');
  return error;
}

/** The leader's address alone if it can be reached from here, and otherwise all endpoints. */
async function leaderOr(target: ConnectOptions): Promise<readonly string[]> {
  const statuses = await statusesAt(withoutLogin(target));
  const known = statuses.flatMap(({ status }) => status?.leaderAddress || []);
  const endpoints = known.slice(0, 1);
  const [leader] = await statusesAt(withoutLogin(target), endpoints);
  return leader?.status?.role === 'leader' ? endpoints : target.endpoints;
}

/** Returns a command's full name, such as `holdfast session list`. */
function nameOf(command: Command): string {
  const { parent } = command;
  return parent === null ? command.name() : `${nameOf(parent)} ${command.name()}`;
}

/** Like `clientTarget`, but `target` includes the user's credentials. */
export async function loginTarget(command: Command): Promise<ClientTarget> {
  const { target, ...options } = await clientTarget(command);
  return { ...options, target: { ...target, ...(await readLogin(command, target)) } };
}

/**
 * Parses the global options. `target` holds the options for `connect`, without credentials, which
 * is enough to request a status.
 */
export async function clientTarget(command: Command): Promise<ClientTarget> {
  const flags = command.optsWithGlobals<GlobalFlags>();
  const options = await globalOptions(command, flags);
  const tls = await clientTls(flags);
  const { endpoints, timeoutMs: requestTimeout } = options;
  const name = nameOf(command);
  const target = { endpoints, requestTimeout, name, ...(tls === undefined ? {} : { tls }) };
  return { ...options, target };
}

/** Returns the name of the service whose running replicas a command addresses. */
export function clusterNameOf({ cluster }: { readonly cluster?: string | undefined }): string {
  return cluster ?? (process.env['HOLDFAST_CLUSTER'] || 'holdfast');
}
