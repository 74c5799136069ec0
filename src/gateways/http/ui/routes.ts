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

export const UI_ROUTES: readonly (readonly [string, Route])[] = [
  [
    'GET /ui/cluster',
    view(
      ({ cluster }, { request, principal }) => cluster.view(request.socket, principal),
      'cluster',
    ),
  ],
  [
    'GET /ui/pulse',
    view(({ pulse }, { query }) => pulse.view(numberIn(query, 'after') ?? 0), 'cluster'),
  ],
  ['GET /ui/timeline', view((data, { principal }) => timelineView(data.registryOf(principal)))],
  [
    'GET /ui/changes',
    view((data, { query, principal }) =>
      changesView(data.registryOf(principal), query, principal.reads),
    ),
  ],
  [
    'GET /ui/locks',
    view((data, { query, principal }) =>
      data.ask(principal, query, (registry, at) => locksView(registry, at, query, principal)),
    ),
  ],
  [
    'GET /ui/sessions',
    view((data, { query, principal }) =>
      data.ask(principal, query, (registry, at) => sessionsView(registry, at, query)),
    ),
  ],
  [
    'GET /ui/keys',
    view(async (data, { query, principal }) => {
      const registry = data.registryOf(principal);
      return keysView(registry, await pointInTimeIn(query, registry), query, principal.reads);
    }),
  ],
  [
    'GET /ui/key',
    view(async (data, { query, principal }) => {
      const registry = data.registryOf(principal);
      return keyResponse(registry, await pointInTimeIn(query, registry), query, principal);
    }),
  ],
  [
    'GET /ui/machine',
    view((data, { query, principal }) => machineView(data.registryOf(principal), query)),
  ],
  ['GET /ui/queue', view((data, call) => queueView(data.registryOf(call.principal), call.query))],
  [
    'PUT /ui/dead-letter',
    change(async (data, call) => settle(data.registryOf(call.principal), await call.body.json())),
  ],
  [
    'PUT /ui/broken-lock',
    change(async (data, call) =>
      breakLock(data.registryOf(call.principal), await call.body.json()),
    ),
  ],
  [
    'PUT /ui/key',
    change(async (data, call) => putKey(data.registryOf(call.principal), await call.body.json())),
  ],
  [
    'DELETE /ui/key',
    change((data, { query, principal }) => deleteKey(data.registryOf(principal), query)),
  ],
];

type PrincipalCall = Call & { readonly principal: Principal };
type Handler = (data: LiveData, call: PrincipalCall) => unknown;

function view(handler: Handler, right: Right = 'view'): Route {
  return {
    right,
    handle: (call) => {
      const live = liveIn(call);
      const principal = call.principal!;
      // One principal must not get the cached response of another.
      const key = `${principal.key} ${call.request.url}`;
      return live.replies.get(key, () => reply(handler, live, { ...call, principal }));
    },
  };
}

function change(handler: Handler): Route {
  return {
    right: 'change',
    handle: async (call) => {
      const live = liveIn(call);
      try {
        return await reply(handler, live, { ...call, principal: call.principal! });
      } finally {
        // Clear the cache even after a failure: the key may have changed, or the write may still
        // apply.
        live.replies.clear();
      }
    },
  };
}

async function reply(handler: Handler, live: LiveData, call: PrincipalCall): Promise<Reply> {
  return json(await handler(live, call));
}

/** @throws HttpError while the node starts */
export function liveIn({ live }: Call): LiveData {
  if (live !== undefined) return live;
  throw new HttpError(503, 'this node is starting: try again soon');
}
