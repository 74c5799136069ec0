/**
 * The settings that have a flag of `serve`, and which programs read their variables. This module
 * must stay cheap to load, since every command's help reads it. `schema.ts` validates the values.
 */
import type { LogLevel } from '../base/index.ts';
import type { StoreKind } from '../log-store/data-directory.ts';

export type ServiceMode = 'local' | 'replica' | 'client';
/** A program that reads variables: `serve`, the other commands, or a service in some mode. */
export type Reader = 'serve' | 'commands' | ServiceMode;

/**
 * The type of the parsed value for each validation rule that a flag can name. The rules themselves
 * are in `schema.ts`, since they load zod. That file compiles only with exactly these rules and
 * types.
 */
export interface RuleValues {
  readonly text: string | undefined;
  readonly yesOrNo: boolean | undefined;
  readonly nodeId: string | undefined;
  readonly address: string | undefined;
  readonly addresses: Readonly<Record<string, string>> | undefined;
  readonly discover: string | undefined;
  readonly voters: number | undefined;
  readonly handOver: string | undefined;
  readonly store: StoreKind;
  readonly http: string | undefined;
  readonly etcdVersion: string;
  readonly logLevel: LogLevel | undefined;
}

/**
 * How a flag's value is validated: the name of a rule in `RuleValues`, or a list of the accepted
 * words.
 */
type Rule = keyof RuleValues | readonly string[];

type ValueOf<Of extends Rule> = Of extends keyof RuleValues
  ? RuleValues[Of]
  : Extract<Of, readonly string[]>[number] | undefined;

export interface Flag<Name extends string = string, Of extends Rule = Rule> {
  readonly rule: Of;
  /** The option of `Holdfast.start` and `Holdfast.service` that takes the value. */
  readonly option?: string;
  /** The programs that read the variable besides `serve`. */
  readonly alsoReadBy?: readonly Reader[];
  /** The value to use if no flag, environment variable or configuration file gives one. */
  readonly default?: NonNullable<ValueOf<Of>>;
  /** The flag as the help shows it, such as `--listen <host:port>`. */
  readonly flag: `--${Name}` | `--${Name} <${string}>`;
  /** The flag's help text. A text that is too long for one source line is a list of its parts. */
  readonly help: string | readonly string[];
  /** Whether the value must never be printed. */
  readonly isSecret?: boolean;
}

/**
 * All flags, in the order in which the help lists them. The entries hold only literals, because
 * `isolatedDeclarations` derives no type from other expressions.
 */
const TABLE = {
  id: { rule: 'nodeId', flag: '--id <id>', help: 'name of this node, unique in the cluster' },
  listen: {
    rule: 'address',
    option: 'listen',
    alsoReadBy: ['local', 'replica'],
    flag: '--listen <host:port>',
    help: 'address on which this node listens for peers and clients',
  },
  peers: {
    rule: 'addresses',
    flag: '--peers <list>',
    help: 'all initial members, including this node: a=host:port,b=host:port,...',
  },
  join: {
    rule: 'yesOrNo',
    flag: '--join',
    help: 'wait to be added to an existing cluster (`holdfast member add`)',
  },
  discover: {
    rule: 'discover',
    option: 'discover',
    alsoReadBy: ['local', 'replica', 'commands'],
    flag: '--discover <where>',
    help: [
      'run as one of many identical replicas, discovered at dns:NAME:PORT, srv:NAME or',
      'host:port,...',
    ],
  },
  voters: {
    rule: 'voters',
    option: 'voters',
    alsoReadBy: ['replica'],
    flag: '--voters <count>',
    help: 'how many replicas vote: 3 or 5, and 1 for fewer than three replicas (default: 3)',
  },
  zone: {
    rule: 'text',
    option: 'zone',
    alsoReadBy: ['replica'],
    flag: '--zone <name>',
    help: 'zone or host of this replica; voters are spread across zones',
  },
  'hand-over': {
    rule: 'handOver',
    option: 'handOver',
    alsoReadBy: ['replica'],
    flag: '--hand-over <duration>',
    help: 'how long a stopping replica waits for other replicas to copy its data (default: "20s")',
  },
  'may-lose-data': {
    rule: 'yesOrNo',
    alsoReadBy: ['local', 'replica'],
    flag: '--may-lose-data',
    help: 'let a replica without --data keep the data in memory, where a stop of all loses them',
  },
  restore: {
    rule: 'text',
    option: 'restore',
    alsoReadBy: ['local', 'replica'],
    flag: '--restore <file>',
    help: 'file or address of the backup from which a new cluster of replicas starts',
  },
  backups: {
    rule: 'text',
    option: 'backups',
    alsoReadBy: ['local', 'replica', 'commands'],
    flag: '--backups <directory>',
    help: 'where to save automatic backups: a shared directory, or s3://bucket/prefix',
  },
  'backup-interval': {
    rule: 'text',
    option: 'backupInterval',
    alsoReadBy: ['local', 'replica'],
    flag: '--backup-interval <duration>',
    help: 'time between two backups while the state changes (default: 8s to 1m, by its size)',
  },
  adopts: {
    rule: 'text',
    option: 'adopts',
    alsoReadBy: ['local', 'replica'],
    flag: '--adopts <identifier>',
    help: 'take over the backups of another secret, environment or cluster, as the error says',
  },
  store: {
    rule: 'store',
    alsoReadBy: ['local', 'replica'],
    flag: '--store <kind>',
    help: 'sqlite, level, file or memory (default: see below)',
  },
  data: {
    rule: 'text',
    alsoReadBy: ['local', 'replica', 'commands'],
    flag: '--data <directory>',
    help: 'data directory, used by this node only; required unless --store memory',
  },
  cluster: {
    rule: 'text',
    alsoReadBy: ['commands'],
    default: 'holdfast',
    flag: '--cluster <name>',
    help: 'name of the cluster, the same on every node (default: "holdfast")',
  },
  advertise: {
    rule: 'address',
    option: 'advertise',
    alsoReadBy: ['local', 'replica'],
    flag: '--advertise <host:port>',
    help: 'address that peers and clients connect to, if it differs from --listen',
  },
  route: {
    rule: 'addresses',
    flag: '--route <list>',
    help: 'addresses that this node uses for peers instead of the advertised ones: b=host:port,...',
  },
  machines: {
    rule: 'text',
    flag: '--machines <file>',
    help: 'JavaScript module with your own state machines; see below',
  },
  'hold-level': {
    rule: 'yesOrNo',
    option: 'holdLevel',
    alsoReadBy: ['local', 'replica'],
    default: false,
    flag: '--hold-level',
    help: "do not raise the cluster's level automatically after an upgrade; see `level`",
  },
  'skip-entry': {
    rule: 'text',
    option: 'skipEntries',
    alsoReadBy: ['local', 'replica'],
    flag: '--skip-entry <tokens>',
    help: 'last resort: skip a log entry; see docs/operators/runbooks/failing-entry.md',
  },
  'secret-file': {
    rule: 'text',
    alsoReadBy: ['local', 'replica', 'client', 'commands'],
    flag: '--secret-file <file>',
    help: 'file with the secret that all nodes and clients need; or set HOLDFAST_SECRET',
  },
  insecure: {
    rule: 'yesOrNo',
    option: 'insecure',
    alsoReadBy: ['local', 'replica'],
    flag: '--insecure',
    help: 'allow listening beyond loopback without a secret or --tls-ca, open to anyone',
  },
  'public-metrics': {
    rule: 'yesOrNo',
    option: 'publicMetrics',
    alsoReadBy: ['local', 'replica'],
    flag: '--public-metrics',
    help: 'with a secret, serve /metrics without the token of `holdfast metrics-token`',
  },
  'tls-ca': {
    rule: 'text',
    alsoReadBy: ['commands'],
    flag: '--tls-ca <file>',
    help: 'CA certificate (PEM) that must have signed the certificates of peers and clients',
  },
  'tls-cert': {
    rule: 'text',
    alsoReadBy: ['commands'],
    flag: '--tls-cert <file>',
    help: "this node's certificate (PEM); enables TLS for peers and clients",
  },
  'tls-key': {
    rule: 'text',
    alsoReadBy: ['commands'],
    flag: '--tls-key <file>',
    help: 'private key (PEM) of --tls-cert',
  },
  'tls-server-name': {
    rule: 'text',
    alsoReadBy: ['commands'],
    flag: '--tls-server-name <name>',
    help: 'name to expect in the certificates of peers, instead of their host name',
  },
  'peer-certificates': {
    rule: ['id', 'address', 'any'],
    flag: '--peer-certificates <rule>',
    help: 'which certificates may join as a node: id, address or any; see below',
  },
  'client-certificates': {
    rule: ['required', 'optional'],
    flag: '--client-certificates <rule>',
    help: [
      'with --tls-ca, whether clients need a certificate: required or optional (default:',
      '"required")',
    ],
  },
  'admin-file': {
    rule: 'text',
    flag: '--admin-file <file>',
    help: [
      'to recover admin access: file with the name and password (two lines) of a user who gets',
      'all permissions',
    ],
  },
  token: {
    rule: 'text',
    flag: '--token <token>',
    help: 'join token, if the certificate does not name this node',
    isSecret: true,
  },
  'token-file': {
    rule: 'text',
    flag: '--token-file <file>',
    help: 'file that holds the join token',
  },
  http: {
    rule: 'http',
    option: 'http',
    alsoReadBy: ['local', 'replica'],
    default: 'on',
    flag: '--http <where>',
    help: 'where to serve HTTP, if not on --listen: host:port, http://host:port, or off',
  },
  'http-page': {
    rule: 'yesOrNo',
    default: true,
    flag: '--http-page <switch>',
    help: 'whether to serve the live status page, besides probes and metrics (default: true)',
  },
  etcd: {
    rule: 'yesOrNo',
    option: 'etcd',
    default: true,
    flag: '--etcd <switch>',
    help: "whether to serve etcd's API: on or off (default: on)",
  },
  'etcd-version': {
    rule: 'etcdVersion',
    option: 'etcdVersion',
    flag: '--etcd-version <version>',
    help: 'the version of etcd that this node reports, for clients that require a specific one',
  },
  audit: {
    rule: 'text',
    option: 'audit',
    alsoReadBy: ['local', 'replica'],
    flag: '--audit <file>',
    help: 'audit log: a JSON line (no values) for each write and failed login; - is stdout',
  },
  'log-format': {
    rule: ['text', 'json'],
    default: 'text',
    flag: '--log-format <format>',
    help: 'text or json (default: "text")',
  },
  'log-level': {
    rule: 'logLevel',
    option: 'logLevel',
    alsoReadBy: ['local', 'replica', 'client'],
    default: 'info',
    flag: '--log-level <level>',
    help: 'the lowest level to log: debug, info, warn or error (default: "info")',
  },
  verbose: {
    rule: 'yesOrNo',
    flag: '--verbose',
    help: 'log connections and other details; the same as --log-level debug',
  },
} as const;

type Table = typeof TABLE;
export type FlagName = keyof Table;

/** The variables that are no settings of `serve`, with their readers. */
export const OTHER_VARIABLES: Readonly<Record<string, readonly Reader[]>> = {
  HOLDFAST_CONFIG: ['serve'],
  // The secret is no setting, so that nothing can print it.
  HOLDFAST_SECRET: ['serve', 'local', 'replica', 'client', 'commands'],
  HOLDFAST_ENDPOINTS: ['client', 'commands'],
  HOLDFAST_THREAD: ['local', 'replica'],
  HOLDFAST_USER: ['commands'],
  HOLDFAST_PASSWORD_FILE: ['commands'],
  HOLDFAST_USER_TOKEN_FILE: ['commands'],
  HOLDFAST_LOCK_NAME: ['commands'],
  HOLDFAST_LOCK_SESSION: ['commands'],
  HOLDFAST_LOCK_TOKEN: ['commands'],
  HOLDFAST_LOCK_MARKS: ['commands'],
};

/** The parsed and validated value of each flag. */
export type FlagValues = {
  readonly [Name in FlagName]: Table[Name] extends { readonly default: unknown }
    ? NonNullable<ValueOf<Table[Name]['rule']>>
    : ValueOf<Table[Name]['rule']>;
};

/**
 * The table of all flags. Its type makes the compiler reject a wrong flag name, a wrong default and
 * an unknown field.
 */
export const FLAGS: {
  readonly [Name in FlagName]: Flag<Name, Table[Name]['rule']> &
    Record<Exclude<keyof Table[Name], keyof Flag>, never>;
} = TABLE;

export const FLAG_NAMES: readonly FlagName[] = Object.keys(FLAGS) as FlagName[];

export const PATH_NAMES: readonly FlagName[] = FLAG_NAMES.filter((name) =>
  takesPath(FLAGS[name].flag),
);

export function isSecret(name: string): boolean {
  const flags: Readonly<Record<string, Flag>> = FLAGS;
  return Object.hasOwn(flags, name) && flags[name]?.isSecret === true;
}

/** Whether an option or argument takes paths, according to its placeholder in the help. */
export function takesPath(usage: string): boolean {
  return /<(?:files?|directory)(?:\.\.\.)?>$/.test(usage);
}
