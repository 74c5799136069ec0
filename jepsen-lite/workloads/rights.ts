/**
 * Users put, get, lock and watch, while an operator grants and revokes their permissions. Meanwhile
 * each node is probed for the permissions that it enforces, and for whether it accepts expired
 * tokens.
 */
import { enforcedRights } from '../checkers/enforced-rights.ts';
import { revisions } from '../checkers/revisions.ts';
import { rights } from '../checkers/rights.ts';
import { pick } from './random-choice.ts';
import { RightsOperator } from './rights-operator.ts';
import { RightsProbe } from './rights-probe.ts';
import { ADMIN, AREAS, USERS } from './rights-setup.ts';
import { RightsUser } from './rights-user.ts';
import type { Caller } from './single-nodes.ts';
import type { CreateWorkload, LoginContext, TokenLogin } from './workload.ts';

/** The share of the operator's steps that change permissions. */
const CHANGES = 0.4;
/**
 * While access is still open, the probability that the operator takes the next setup step without
 * writing or pausing first.
 */
const PREPARING = 0.8;
/** The share of a probe's writes after which it fills the quota. */
const QUOTA_FILLS = 0.4;
/**
 * The most setup steps at the end of a run, in case faults kept real processes from closing access
 * earlier.
 */
const LAST_PREPARING_STEPS = 30;
const MAX_PAUSE_MS = 40;
const MAX_PROBE_PAUSE_MS = 160;
const RETRY_PAUSE_MS = 20;
const RECHECK_MS = 25;
const TOKEN_LIFETIME_MS = 300;
/** A key prefix that an anonymous harness may still write after access is closed. */
const OUTSIDE = 'rights-';

export const rightsWorkload: CreateWorkload = () => {
  const run = new RightsRun();
  return {
    name: 'rights',
    promise: 'users can do what they have the right to, and nothing else, from each change on',
    trustsClocks: true,
    hasLogins: true,
    checkers: [revisions, rights, enforcedRights],
    run: (context: LoginContext, client) =>
      client === 0 ? run.operateAndProbe(context) : run.work(context, client),
    finish: (context: LoginContext) => run.finish(context),
  };
};

/** What the clients of one run share. */
class RightsRun {
  /** Each user's login; undefined until access is closed. */
  #logins: ReadonlyMap<string, TokenLogin> | undefined = undefined;
  /** The newest token that expires. */
  #token: TokenLogin | undefined = undefined;

  async work(context: LoginContext, client: number): Promise<void> {
    const isReady = (): boolean => this.#logins !== undefined || context.stopped();
    while (!isReady()) await context.pause(RECHECK_MS);
    const name = USERS[(client - 1) % USERS.length]!;
    const login = this.#logins?.get(name);
    if (login === undefined) return;
    context.actAs(login);
    await new RightsUser(context, name).work();
  }

  async operateAndProbe(context: LoginContext): Promise<void> {
    const probing = context.connections.ids.flatMap((node) => [
      this.#read(context, node),
      this.#write(context, node),
    ]);
    await Promise.all([this.#operate(context), this.#renewToken(context), ...probing]);
  }

  async #operate(context: LoginContext): Promise<void> {
    const operator = new RightsOperator(context);
    while (!context.stopped()) {
      this.#logins ??= await operator.prepare();
      if (this.#logins === undefined) {
        if (context.random() < PREPARING) continue;
      } else if (context.random() < CHANGES) await operator.change();
      await this.#put(context, pick(context, context.connections.ids));
      await context.pause(context.random() * MAX_PAUSE_MS);
    }
  }

  /**
   * Keeps creating short-lived tokens, so that a node knows an unexpired one whenever it is
   * partitioned.
   */
  async #renewToken(context: LoginContext): Promise<void> {
    const operator = new RightsOperator(context);
    while (!context.stopped()) {
      if (this.#logins !== undefined) await this.#addToken(context, operator);
      await context.pause(context.random() * TOKEN_LIFETIME_MS);
    }
  }

  async #addToken(context: LoginContext, operator: RightsOperator): Promise<void> {
    if (!context.connections.hasTrueDates) return;
    this.#token = (await operator.createToken(TOKEN_LIFETIME_MS)) ?? this.#token;
  }

  /**
   * Probes one node with local reads. They need no leader, so they continue while writes wait for
   * one.
   */
  async #read(context: LoginContext, node: string): Promise<void> {
    const probe = new RightsProbe(context, node);
    let token: TokenLogin | undefined;
    let rejected: TokenLogin | undefined;
    while (!context.stopped()) {
      await probe.askAsGuest();
      // A node that is cut off knows no newer token, so each is used until the node rejects it.
      if (this.#token !== rejected) token ??= this.#token;
      if (token !== undefined && !(await probe.useToken(token))) {
        [rejected, token] = [token, undefined];
      }
      await context.pause(context.random() * MAX_PROBE_PAUSE_MS);
    }
  }

  /**
   * Keeps writing at one node. A failed write is retried soon, to hit the brief moment in which a
   * starting node's state is empty.
   */
  async #write(context: LoginContext, node: string): Promise<void> {
    const probe = new RightsProbe(context, node);
    while (!context.stopped()) {
      const caller = this.#privileged(context);
      const hasFailed = this.#logins !== undefined && !(await probe.put(caller));
      const fills = this.#logins !== undefined && !hasFailed && context.random() < QUOTA_FILLS;
      if (fills) await probe.fillQuota(this.#privileged(context));
      await context.pause(context.random() * (hasFailed ? RETRY_PAUSE_MS : MAX_PROBE_PAUSE_MS));
    }
  }

  /** A caller that may do everything. */
  #privileged({ connections }: LoginContext): Caller {
    return connections.hasPrograms ? 'program' : (this.#logins?.get(ADMIN) ?? 'guest');
  }

  #put(context: LoginContext, node: string): Promise<boolean> {
    const caller = this.#privileged(context);
    return new RightsProbe(context, node).put(caller, caller === 'guest' ? OUTSIDE : undefined);
  }

  async finish(context: LoginContext): Promise<void> {
    const operator = new RightsOperator(context);
    const steps = context.connections.hasPrograms ? 0 : LAST_PREPARING_STEPS;
    for (let i = 0; i < steps; i++) this.#logins ??= await operator.prepare();
    const [name] = USERS;
    const login = this.#logins?.get(name);
    const node = pick(context, context.connections.ids);
    for (let i = 0; i < 2; i++) await new RightsProbe(context, node).askAsGuest();
    // Some clusters never reach the level that supports permissions.
    if (login === undefined) {
      for (let i = 0; i < 2; i++) await this.#put(context, node);
      return;
    }
    context.actAs(login);
    const user = new RightsUser(context, name);
    for (const hasRights of [true, false]) {
      await operator.set(name, hasRights);
      await user.put(AREAS[0]);
      await user.get(AREAS[0]);
    }
    await this.#addToken(context, operator);
    const restored = await operator.restore();
    if (restored === undefined) return;
    const probe = new RightsProbe(context, restored);
    await probe.askAsGuest();
    if (this.#token !== undefined) await probe.useToken(this.#token);
  }
}
