/** The routes that feed the live page. Their responses are described in `page/data.ts`. */
import { HttpError, json, type Reply } from '../reply.ts';
import type { Principal } from '../auth/principal.ts';
import type { Right } from '../rights.ts';
import type { Call, Route } from '../route.ts';
import { changesView } from './changes.ts';
import { deleteKey, keyResponse, putKey } from './key.ts';
import { keysView } from './keys.ts';
import type { LiveData } from './live-data.ts';
import { breakLock, locksView } from './locks.ts';
import { machineView, queueView, settle } from './machines.ts';
import { pointInTimeIn } from './point-in-time.ts';
import { numberIn } from './parameters.ts';
import { sessionsView } from './sessions.ts';
import { timelineView } from './timeline.ts';
import type { PageRegistry } from '../http-node.ts';

export const UI_ROUTES: Readonly<Record<string, Route>> = {
  'GET /ui/cluster': view(
    ({ live, request, principal }) => live.cluster.view(request.socket, principal),
    'cluster',
  ),
  'GET /ui/pulse': view(
    ({ live, query }) => live.pulse.view(numberIn(query, 'after') ?? 0),
    'cluster',
  ),
  'GET /ui/timeline': view(({ registry }) => timelineView(registry)),
  'GET /ui/changes': view(({ registry, query, principal }) =>
    changesView(registry, query, principal.reads),
  ),
  'GET /ui/locks': view(({ live, query, principal }) =>
    live.ask(principal, query, (registry, at) => locksView(registry, at, query, principal)),
  ),
  'GET /ui/sessions': view(({ live, query, principal }) =>
    live.ask(principal, query, (registry, at) => sessionsView(registry, at, query)),
  ),
  'GET /ui/keys': view(async ({ registry, query, principal }) =>
    keysView(registry, await pointInTimeIn(query, registry), query, principal.reads),
  ),
  'GET /ui/key': view(async ({ registry, query, principal }) =>
    keyResponse(registry, await pointInTimeIn(query, registry), query, principal),
  ),
  'GET /ui/machine': view(({ registry, query }) => machineView(registry, query)),
  'GET /ui/queue': view(({ registry, query }) => queueView(registry, query)),
  'PUT /ui/dead-letter': change(async ({ registry, body }) => settle(registry, await body.json())),
  'PUT /ui/broken-lock': change(async ({ registry, body }) =>
    breakLock(registry, await body.json()),
  ),
  'PUT /ui/key': change(async ({ registry, body }) => putKey(registry, await body.json())),
  'DELETE /ui/key': change(({ registry, query }) => deleteKey(registry, query)),
};

interface PageCall extends Call {
  readonly live: LiveData;
  readonly principal: Principal;
  /** It has the principal's permissions. Reading it throws on a node without a registry. */
  readonly registry: PageRegistry;
}

type Handler = (call: PageCall) => unknown;

function view(handler: Handler, right: Right = 'view'): Route {
  return {
    right,
    // One principal must not get the cached response of another.
    handle: (call) =>
      liveIn(call).replies.get(`${call.principal!.key} ${call.request.url}`, () =>
        reply(handler, call),
      ),
  };
}

function change(handler: Handler): Route {
  return {
    right: 'change',
    // Clear the cache even after a failure: the key may have changed, or the write may still apply.
    handle: (call) => reply(handler, call).finally(() => call.live?.replies.clear()),
  };
}

async function reply(handler: Handler, call: Call): Promise<Reply> {
  const live = liveIn(call);
  const principal = call.principal!;
  const result = await handler({
    ...call,
    live,
    principal,
    get registry() {
      return live.registryOf(principal);
    },
  });
  return json(result);
}

/** @throws HttpError while the node starts */
export function liveIn({ live }: Call): LiveData {
  if (live !== undefined) return live;
  throw new HttpError(503, 'this node is starting: try again soon');
}
