/**
 * The settings of `serve` that have their own flag. This module must stay cheap to load, since
 * every command's help reads this table. `schema.ts` validates the values.
 */
import { Option, type Command } from 'commander';
import type { LogLevel } from '../../base/index.ts';
import { takesPath } from '../paths.ts';
import type { StoreKind } from '../store-choice.ts';

interface Flag {
  /** As in the help: `--listen <host:port>`. The setting's name is the flag's, without dashes. */
  readonly flag: string;
  readonly help: string;
  /** Whether the value must never be printed. */
  readonly isSecret?: boolean;
}

/** The parsed and validated value of each flag. */
export interface FlagValues {
  /** `id` and `listen` are absent only for a replica. */
  readonly id?: string | undefined;
  readonly listen?: string | undefined;
  readonly peers?: Readonly<Record<string, string>> | undefined;
  readonly join?: boolean | undefined;
  readonly discover?: string | undefined;
  /** Whether replicas may bootstrap a new cluster, or until which date (ISO 8601). */
  readonly create?: boolean | string | undefined;
  readonly voters?: number | undefined;
  readonly zone?: string | undefined;
  readonly 'hand-over'?: string | undefined;
  readonly restore?: string | undefined;
  readonly store: StoreKind;
  readonly data?: string | undefined;
  readonly cluster: string;
  readonly advertise?: string | undefined;
  readonly route?: Readonly<Record<string, string>> | undefined;
  readonly machines?: string | undefined;
  readonly 'hold-level': boolean;
  readonly 'skip-entry'?: string | undefined;
  readonly 'tls-ca'?: string | undefined;
  readonly 'tls-cert'?: string | undefined;
  readonly 'tls-key'?: string | undefined;
  readonly 'tls-server-name'?: string | undefined;
  readonly 'peer-certificates'?: 'id' | 'address' | 'any' | undefined;
  readonly 'client-certificates'?: 'required' | 'optional' | undefined;
  readonly 'admin-file'?: string | undefined;
  readonly token?: string | undefined;
  readonly 'token-file'?: string | undefined;
  readonly http: string;
  readonly 'http-page': boolean;
  readonly etcd: boolean;
  readonly 'etcd-version': string;
  readonly audit?: string | undefined;
  readonly 'log-format': 'text' | 'json';
  readonly 'log-level': LogLevel;
  readonly verbose?: boolean | undefined;
}

export type FlagName = keyof FlagValues;

/** All flags, in the order in which the help lists them. */
const FLAGS: Readonly<Record<FlagName, Flag>> = {
  id: { flag: '--id <id>', help: 'name of this node, unique in the cluster' },
  listen: {
    flag: '--listen <host:port>',
    help: 'address on which this node listens for peers and clients',
  },
  peers: {
    flag: '--peers <list>',
    help: 'all initial members, including this node: a=host:port,b=host:port,...',
  },
  join: {
    flag: '--join',
    help: 'wait to be added to an existing cluster (`holdfast member add`)',
  },
  discover: {
    flag: '--discover <where>',
    help:
      'run as one of many identical replicas, discovered at dns:NAME:PORT, srv:NAME or ' +
      'host:port,...',
  },
  create: {
    flag: '--create <when>',
    help: 'whether replicas may bootstrap a new cluster: true, false, or until a given date',
  },
  voters: { flag: '--voters <count>', help: 'how many replicas vote: 3 or 5 (default: 3)' },
  zone: {
    flag: '--zone <name>',
    help: 'zone or host of this replica; voters are spread across zones',
  },
  'hand-over': {
    flag: '--hand-over <duration>',
    help: 'how long a stopping replica waits for other replicas to copy its data (default: "20s")',
  },
  restore: {
    flag: '--restore <file>',
    help: 'backup from which a new cluster of replicas starts, instead of starting empty',
  },
  store: { flag: '--store <kind>', help: 'sqlite, level, file or memory (default: see below)' },
  data: {
    flag: '--data <directory>',
    help: 'data directory, used by this node only; required unless --store memory',
  },
  cluster: {
    flag: '--cluster <name>',
    help: 'name of the cluster, the same on every node (default: "holdfast")',
  },
  advertise: {
    flag: '--advertise <host:port>',
    help: 'address that peers and clients connect to, if it differs from --listen',
  },
  route: {
    flag: '--route <list>',
    help: 'addresses that this node uses for peers instead of the advertised ones: b=host:port,...',
  },
  machines: {
    flag: '--machines <file>',
    help: 'JavaScript module with your own state machines; see below',
  },
  'hold-level': {
    flag: '--hold-level',
    help: "do not raise the cluster's level automatically after an upgrade; see `level`",
  },
  'skip-entry': {
    flag: '--skip-entry <tokens>',
    help: 'last resort: skip a log entry that stops every node; see docs/runbooks.md',
  },
  'tls-ca': {
    flag: '--tls-ca <file>',
    help: 'CA certificate (PEM) that must have signed the certificates of peers and clients',
  },
  'tls-cert': {
    flag: '--tls-cert <file>',
    help: "this node's certificate (PEM); enables TLS for peers and clients",
  },
  'tls-key': { flag: '--tls-key <file>', help: 'private key (PEM) of --tls-cert' },
  'tls-server-name': {
    flag: '--tls-server-name <name>',
    help: 'name to expect in the certificates of peers, instead of their host name',
  },
  'peer-certificates': {
    flag: '--peer-certificates <rule>',
    help: 'which certificates may join as a node: id, address or any; see below',
  },
  'client-certificates': {
    flag: '--client-certificates <rule>',
    help:
      'with --tls-ca, whether clients need a certificate: required or optional (default: ' +
      '"required")',
  },
  'admin-file': {
    flag: '--admin-file <file>',
    help:
      'to recover admin access: file with the name and password (two lines) of a user who gets ' +
      'all permissions',
  },
  token: {
    flag: '--token <token>',
    help: 'join token, if the certificate does not name this node',
    isSecret: true,
  },
  'token-file': { flag: '--token-file <file>', help: 'file that holds the join token' },
  http: {
    flag: '--http <where>',
    help: 'where to serve HTTP, if not on --listen: host:port, http://host:port, or off',
  },
  'http-page': {
    flag: '--http-page <switch>',
    help: 'whether to serve the live status page, besides probes and metrics (default: true)',
  },
  etcd: {
    flag: '--etcd <switch>',
    help: "whether to serve etcd's API: on or off (default: on)",
  },
  'etcd-version': {
    flag: '--etcd-version <version>',
    help: 'the version of etcd that this node reports, for clients that require a specific one',
  },
  audit: {
    flag: '--audit <file>',
    help: 'audit log: a JSON line (no values) for each write and failed login; - is stdout',
  },
  'log-format': { flag: '--log-format <format>', help: 'text or json (default: "text")' },
  'log-level': {
    flag: '--log-level <level>',
    help: 'the lowest level to log: debug, info, warn or error (default: "info")',
  },
  verbose: {
    flag: '--verbose',
    help: 'log connections and other details; the same as --log-level debug',
  },
};

export const FLAG_NAMES: readonly FlagName[] = Object.keys(FLAGS) as FlagName[];

export const PATH_NAMES: readonly FlagName[] = FLAG_NAMES.filter((name) =>
  takesPath(FLAGS[name].flag),
);

export function isSecret(name: string): boolean {
  const flags: Readonly<Record<string, Flag>> = FLAGS;
  return Object.hasOwn(flags, name) && flags[name]?.isSecret === true;
}

/**
 * Adds all flags of `serve`. None has a default, which would look like a typed flag and override
 * the environment and the file.
 */
export function withServeFlags(command: Command): Command {
  command.option('--config <file>', 'file with settings, in YAML or JSON; or set HOLDFAST_CONFIG');
  for (const name of FLAG_NAMES) {
    const { flag, help } = FLAGS[name];
    command.addOption(new Option(flag, help));
    if (name === 'route') {
      command.option(
        '--set <name=value...>',
        'settings of the node, such as electionTimeoutMs=1000, limits for its clients, such as ' +
          'maxClients=500, and initial limits of a new cluster, such as maxKeyBytes=8192',
      );
    }
  }
  return command;
}
