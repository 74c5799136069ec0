/** Sends the queries of a client through their windows. */
import type { Consistency } from '../../base/index.ts';
import { encodeQuery, type RegistryQuery } from '../../registry/schema/index.ts';
import type { CallOutcome, Link } from '../link/link.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { CallGate } from './call-gate.ts';
import { REQUEST_WINDOW } from './call-window.ts';
import { withCaller } from './caller-trace.ts';
import type { Outage } from './rejections.ts';
import { unexpectedResult, type QueryResult } from './results.ts';

type Kind = RegistryQuery['type'] | 'local';

/** The members of `RegistryCalls` that a query uses. */
interface QueryHost {
  readonly link: Link;
  readonly environment: ClientEnvironment;
  readonly outage: Outage;
  read(payload: Uint8Array): QueryResult;
}

export class QuerySender {
  readonly #calls: QueryHost;
  /** Each kind of read has its own window, so that slow ones delay no others. */
  readonly #gates = new Map<Kind, CallGate>();

  constructor(calls: QueryHost) {
    this.#calls = calls;
  }

  /** See `RegistryCalls.queryFor`. */
  send<T>(
    query: RegistryQuery,
    consistency: Consistency,
    deadline: CallDeadline,
    read: (result: QueryResult) => T | Promise<T>,
    minRevision?: number,
  ): Promise<T> {
    const gate = this.#gateOf(consistency === 'local' ? consistency : query.type);
    const rejection = gate.rejection(deadline);
    if (rejection !== undefined) return rejection;
    const calls = this.#calls;
    const responded = new Promise<T>((resolve, reject) => {
      const request = { type: 'query', consistency, query: encodeQuery(query) } as const;
      let sentAtMs: number | undefined;
      const outcome: CallOutcome = {
        onResponse: ({ response }) => {
          if (consistency !== 'local') calls.outage.end();
          gate.leave(deadline, sentAtMs);
          try {
            if (response.type !== 'ok') throw unexpectedResult(response.type);
            resolve(read(calls.read(response.payload)));
          } catch (error) {
            reject(error);
          }
        },
        failed: (error) => {
          calls.outage.note(error);
          gate.leave(deadline, sentAtMs);
          reject(error);
        },
      };
      const send = (admittedAtMs?: number): void => {
        sentAtMs = admittedAtMs;
        calls.link.begin({ request, repeatable: true, minRevision, deadline }, outcome);
      };
      if (gate.tryEnter()) send();
      else gate.wait(deadline).then(send, reject);
    });
    return withCaller(responded);
  }

  #gateOf(kind: Kind): CallGate {
    let gate = this.#gates.get(kind);
    if (gate === undefined) {
      const { environment, outage } = this.#calls;
      const error = () => outage.rejection('overloaded', 'read');
      this.#gates.set(kind, (gate = new CallGate(environment, REQUEST_WINDOW, error)));
    }
    return gate;
  }
}
