/** The authentication state that all clients of a node share. */
import { byteStringToUtf8, oneLine, supports, type HoldfastError } from '../../base/index.ts';
import type { Environment, RaftNode, ReadOptions } from '../../node/index.ts';
import { COMMON_NAME_PREFIX, NODE, type Login, type RegistryView } from '../../registry/index.ts';
import { dateNow } from '../../system/index.ts';
import type { PeerCertificates } from '../../transport/index.ts';
import { hostOf, keysOf, type LoginKeys } from '../../wire/index.ts';
import { matchCertificate } from './certificate-logins.ts';
import {
  shownName,
  type LoginAttempt,
  type LoginAudit,
  type LoginClient,
} from './failed-logins.ts';
import { RightsRecovery, type RecoveringNode } from './rights-recovery.ts';
import { PasswordThrottle } from './password-throttle.ts';

export interface LoginsOptions {
  readonly node: RecoveringNode & Pick<RaftNode, 'status'>;
  readonly registry: Pick<RegistryView, 'level' | 'loginExpiry' | 'rights'>;
  readonly environment: Pick<Environment, 'date' | 'log' | 'now' | 'setTimer'>;
  /** The option of the same name in `RegistryServiceOptions`, which explains it. */
  readonly peerRule?: PeerCertificates | undefined;
  /** The option of the same name in `RegistryServiceOptions`, which explains it. */
  readonly previousLevel?: number | undefined;
  readonly audit?: LoginAudit | undefined;
}

/**
 * The timeout of the read barrier after a failed proof. This node's logins may be stale, so it
 * catches up before it rejects the client.
 */
const BARRIER_MS = 2_000;

/**
 * The login id that stands in for an expired login. No login has this id, so every permission check
 * on it fails.
 */
const ENDED = Number.MAX_SAFE_INTEGER;

export class Logins {
  readonly recovery: RightsRecovery;
  readonly #options: LoginsOptions;
  readonly #wrong = new PasswordThrottle();
  /**
   * The ids of the certificate logins that have caused a warning for matching by DNS name or URI.
   */
  readonly #warned = new Set<number>();
  #hasCaughtUp = false;
  #hasCluster = false;

  constructor(options: LoginsOptions) {
    this.#options = options;
    this.recovery = new RightsRecovery(options.node, options.registry);
  }

  get registry(): LoginsOptions['registry'] {
    return this.#options.registry;
  }

  /**
   * The keys with which nodes authenticate to each other if their certificates do not identify
   * them. Clients never see them. Undefined until access is first closed.
   */
  get nodeKeys(): LoginKeys | undefined {
    const { peerRule, registry } = this.#options;
    const { secret } = registry.rights.records;
    const areNamed = peerRule === 'id' || peerRule === 'address';
    return areNamed || secret.length === 0 ? undefined : keysOf(secret);
  }

  /** Whether every node has a certificate. */
  get haveCertificates(): boolean {
    return this.#options.peerRule !== undefined;
  }

  get clusterId(): string {
    return this.#options.node.status().clusterId;
  }

  /** False while a node on an empty store does not know its cluster. */
  get hasCluster(): boolean {
    return (this.#hasCluster ||= this.clusterId !== '');
  }

  /** The wall-clock time, in ms since 1970. */
  get date(): number {
    return this.#options.environment.date?.() ?? dateNow();
  }

  /** Whether a login's end date has passed by this node's clock. The leader removes it later. */
  hasExpired(login: number): boolean {
    if (login <= NODE) return false;
    const date = this.registry.loginExpiry.dateOf(login);
    return date !== Infinity && date <= this.date;
  }

  /**
   * The login with which to authorize a request. An expired login maps to one without permissions.
   */
  effective(login: number): number {
    return this.hasExpired(login) ? ENDED : login;
  }

  /** The id of the login's user; undefined if the login was removed or has expired. */
  userOf(login: number): number | undefined {
    return this.registry.rights.userOf(this.effective(login));
  }

  /**
   * Whether no `catchUp` has succeeded since this node's start, so that it may lack logins that
   * other nodes have.
   */
  get isNew(): boolean {
    return !this.#hasCaughtUp;
  }

  /**
   * Whether commands may be prefixed with a login id, which every member must be able to decode.
   */
  get mayNameLogins(): boolean {
    const { registry, previousLevel = 0 } = this.#options;
    return supports(registry.level, 'authorization') || supports(previousLevel, 'authorization');
  }

  /**
   * Whether the cluster may have been raised to a level that supports users, by a log entry that
   * this node has not applied yet.
   */
  get awaitsUsers(): boolean {
    const { node, registry, previousLevel } = this.#options;
    if (supports(registry.level, 'authorization')) return false;
    if (previousLevel === undefined && this.recovery.isBlank) return true;
    return supports(Math.max(node.level ?? 0, previousLevel ?? 0), 'authorization');
  }

  /** Calls `done` once this node has applied everything that was committed before the call. */
  catchUp(
    done: (error: HoldfastError | undefined) => void,
    options: ReadOptions = { timeoutMs: BARRIER_MS },
  ): void {
    const learnt = (error: HoldfastError | undefined): void => {
      this.#hasCaughtUp ||= error === undefined;
      if (error === undefined) this.recovery.caughtUp();
      done(error);
    };
    this.#options.node.readBarrier('linearizable', learnt, options);
  }

  /** The login that matches a certificate with these names. */
  byCertificate(names: readonly string[]): Login | undefined {
    const match = matchCertificate(this.registry.rights, names);
    if (match?.isAlternative === true) this.#warnOfAlternative(match.login);
    return match?.login;
  }

  /**
   * Warns once that a certificate login named after its user matched by DNS name or URI. Release
   * 0.3 gave such a login to each user added through etcd's API, but etcd matches only the common
   * name.
   */
  #warnOfAlternative({ id, user, method }: Login): void {
    const name = this.registry.rights.records.users.get(user)?.name;
    if (method.type !== 'certificate' || method.name !== name || this.#warned.has(id)) return;
    this.#warned.add(id);
    const shown = oneLine(byteStringToUtf8(name));
    const add = `holdfast user certificate ${shown} ${COMMON_NAME_PREFIX}${shown}`;
    this.#options.environment.log(
      'warn',
      `a certificate has logged in as user '${shown}' by a DNS name or URI, which is allowed. ` +
        'To require that common name instead, as etcd does, replace the credential: run ' +
        `\`${add}\` and \`holdfast user remove-login ${id}\``,
    );
  }

  /**
   * Records a failed proof, which throttles the client's address. `who` names the client in the
   * log.
   */
  rejected(attempt: LoginAttempt, error: HoldfastError, client: LoginClient, who: string): void {
    const { environment } = this.#options;
    const host = hostOf(client.address ?? '') ?? client.address ?? '';
    const now = environment.now();
    const isLogged = this.#wrong.delayMs(host, now) === 0;
    if (isLogged) environment.log('warn', `${who} could not log in: ${error.message}`);
    this.#wrong.add(host, now);
    this.audit(attempt, error, client);
  }

  /** Writes a failed login to the audit log. */
  audit(attempt: LoginAttempt, { code }: HoldfastError, client: LoginClient): void {
    this.#options.audit?.loginFailed(
      { method: attempt.method, name: shownName(attempt) },
      code,
      client,
    );
  }

  /** Calls `send` at once, or after a delay if this IP address is throttled. */
  respond(host: string, send: () => void): void {
    const { environment } = this.#options;
    const delayMs = this.#wrong.delayMs(host, environment.now());
    if (delayMs === 0) send();
    else environment.setTimer(delayMs, send);
  }
}
