/**
 * Long-lived requests: watches, lock waits and backups. Each kind is served by a component that all
 * clients share.
 */
import { HoldfastError, supports } from '../../base/index.ts';
import type { Request } from '../../protocol/index.ts';
import { encodeQuery } from '../../registry/index.ts';
import { checkBackup, checkDiverged, type BackupTarget } from './backups.ts';
import type { ClientLimiter } from './client-limits.ts';
import type {
  ClientScope,
  HandlerContext,
  RequestEnds,
  RequestOf,
  ResponseSink,
} from './handler-context.ts';
import { eventFilter, withBrokenLocks, type WatchSelection } from '../watches/event-filter.ts';
import type { GrantWait } from './lock-grants.ts';
import type { OpenRequest } from './open-request.ts';
import { denialOf } from './authorize-request.ts';
import { callOptions, concernsLockQueues, errorOfRejection } from './request-rules.ts';

/** A rejection as plain data: error code, message and fields. */
type Rejection = Parameters<typeof errorOfRejection>[0];

export class LongRequests {
  readonly #context: HandlerContext;
  readonly #sink: ResponseSink;
  readonly #share: ClientLimiter;
  readonly #ends: RequestEnds;

  constructor({ context, sink, share, ends }: ClientScope) {
    this.#context = context;
    this.#sink = sink;
    this.#share = share;
    this.#ends = ends;
  }

  watch(request: RequestOf<'watch'>, open: OpenRequest): void {
    const { registry } = this.#context;
    const rejection = (): Rejection | undefined =>
      this.#denial(request, this.#ends.login) ?? registry.checkRange(request);
    const start = (): void => this.#openWatch(request, open);
    if (request.from > 0 && rejection() === undefined) start();
    else this.#startLater(request.id, open, rejection, start);
  }

  /** Returns an error unless this node's applied permissions allow `login` to make the request. */
  #denial(request: Request, login: number): HoldfastError | undefined {
    return denialOf(this.#context.registry, this.#context.logins.effective(login), request);
  }

  /**
   * Waits for a read barrier, and then calls `start` unless `rejection` returns an error. This
   * avoids deciding on stale state: a limit may have been raised in entries not yet applied here,
   * or a long command may be half applied.
   */
  #startLater(
    id: number,
    open: OpenRequest,
    rejection: () => Rejection | undefined,
    start: () => void,
  ): void {
    this.#share.begin(open);
    this.#context.node.readBarrier('linearizable', (error) => {
      this.#share.end(open);
      if (!this.#ends.isOpen(id, open)) return;
      const rejected = error === undefined ? rejection() : undefined;
      if (error !== undefined) this.#ends.fail(id, error);
      else if (rejected === undefined) start();
      else this.#ends.fail(id, errorOfRejection(rejected));
    });
  }

  #openWatch(request: RequestOf<'watch'>, open: OpenRequest): void {
    const { id, from } = request;
    const selection = this.#selectionOf(request);
    const { login } = this.#ends;
    const isAllowed = (): boolean => this.#denial(request, login) === undefined;
    const watcher = this.#context.hub.open(id, selection, from, this.#ends, isAllowed);
    if (!this.#ends.isOpen(id, open)) this.#context.hub.drop(watcher);
    else if (open.type === 'watch') open.watcher = watcher;
  }

  #selectionOf(request: RequestOf<'watch'>): WatchSelection {
    const { start, end } = request;
    const filter = eventFilter(request.filter);
    if (request.isPlace === true) {
      const key = this.#context.registry.keyOfQueueEntry(start, request.from);
      return { start: key, end: `${key}\0`, filter };
    }
    const isOfLocks =
      concernsLockQueues(request) && supports(this.#context.registry.level, 'reservedQueueKeys');
    return isOfLocks ? withBrokenLocks({ start, end, filter }) : { start, end, filter };
  }

  awaitGrant(place: RequestOf<'awaitGrant'>, open: OpenRequest): void {
    const rejection = (): Rejection | undefined =>
      this.#denial(place, this.#ends.login) ?? this.#context.registry.checkLockName(place.name);
    const start = (): void => this.#openWait(place, open);
    if (rejection() === undefined && this.#context.registry.isWhole) start();
    else this.#startLater(place.id, open, rejection, start);
  }

  #openWait(place: RequestOf<'awaitGrant'>, open: OpenRequest): void {
    const { id } = place;
    const wait: GrantWait = {
      place,
      decided: () => {
        const query = encodeQuery({ ...place, type: 'lockPlace' });
        const payload = this.#context.stateMachine.query(query, this.#ends.login);
        this.#ends.respond(id, payload);
      },
      stopped: (why) =>
        this.#ends.fail(id, new HoldfastError('stopped', `${why}; use another node`)),
    };
    if (open.type === 'grant') open.wait = wait;
    this.#context.grants.open(wait);
  }

  backup(request: RequestOf<'backup'>, open: OpenRequest): void {
    this.#share.begin(open);
    this.#context.node.readBarrier(
      request.consistency,
      (error) => {
        this.#share.end(open);
        if (!this.#ends.isOpen(request.id, open) || open.type !== 'backup') return;
        const { login } = this.#ends;
        const rejection =
          error ??
          this.#denial(request, login) ??
          (request.allowDiverged ? undefined : checkDiverged(this.#context.registry)) ??
          checkBackup(request.consistency, this.#context.node.status());
        if (rejection !== undefined) return this.#ends.fail(request.id, rejection);
        const { backups } = this.#context;
        const target = this.#backupTarget(request.id, () => this.#denial(request, login));
        open.backup = backups.open(this.#context.backupOrigin(), target);
        // Opening the backup sends a response, which may have closed the connection.
        if (!this.#ends.isOpen(request.id, open)) this.drop(open);
      },
      { ...callOptions(request.timeoutMs), isAsIs: true },
    );
  }

  #backupTarget(id: number, denial: BackupTarget['denial']): BackupTarget {
    const sink = this.#sink;
    return {
      get writable(): boolean {
        return sink.writable;
      },
      denial,
      started: (origin) => sink.send({ type: 'backupStarted', id, origin }),
      chunk: (payload) => sink.send({ type: 'backupChunk', id, payload }),
      finished: (error) => {
        if (error === undefined) this.#ends.finish({ type: 'ok', id, payload: NOTHING });
        else this.#ends.fail(id, error);
      },
    };
  }

  /**
   * If the request is a watch that has been opened, ends it with `watchEnded` and returns true.
   * Returns false for all other requests.
   */
  endWatch(open: OpenRequest): boolean {
    if (open.type !== 'watch' || open.watcher === undefined) return false;
    this.#context.hub.close(open.watcher);
    return true;
  }

  /** Releases a request's watcher, backup or lock wait, without sending a response. */
  drop(open: OpenRequest): void {
    const { hub, backups, grants } = this.#context;
    if (open.type === 'watch' && open.watcher !== undefined) hub.drop(open.watcher);
    if (open.type === 'backup' && open.backup !== undefined) backups.drop(open.backup);
    if (open.type === 'grant' && open.wait !== undefined) grants.drop(open.wait);
  }

  /** Resumes a watch or backup once its client is writable again. */
  wake(open: OpenRequest): void {
    const { hub, backups } = this.#context;
    if (open.type === 'watch' && open.watcher !== undefined) hub.wake(open.watcher);
    if (open.type === 'backup' && open.backup !== undefined) backups.wake(open.backup);
  }

  credit(open: OpenRequest | undefined, bytes: number): void {
    const { hub, backups } = this.#context;
    if (open?.type === 'watch' && open.watcher !== undefined) hub.credit(open.watcher, bytes);
    if (open?.type === 'backup' && open.backup !== undefined) backups.credit(open.backup, bytes);
  }

  markAt(open: OpenRequest | undefined, revision: number): void {
    if (open?.type !== 'watch' || open.watcher === undefined) return;
    this.#context.hub.markAt(open.watcher, revision);
  }
}

const NOTHING = new Uint8Array(0);
