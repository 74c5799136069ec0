/** The routes that feed the live page. Their answers are described in `page/data.ts`. */
import { HttpError, json, type Reply } from '../reply.ts';
import type { Visitor } from '../auth/principal.ts';
import type { Right } from '../rights.ts';
import type { Call, Route } from '../route.ts';
import { changesView } from './changes.ts';
import { deleteKey, keyAnswer, putKey } from './key.ts';
import { keysView } from './keys.ts';
import type { LiveData } from './live-data.ts';
import { locksView } from './locks.ts';
import { machineView, settle } from './machines.ts';
import { momentIn } from './moment.ts';
import { numberIn } from './parameters.ts';
import { sessionsView } from './sessions.ts';
import { timelineView } from './timeline.ts';

export const UI_ROUTES: readonly (readonly [string, Route])[] = [
  [
    'GET /ui/cluster',
    view(({ cluster }, { request, visitor }) => cluster.view(request.socket, visitor), 'cluster'),
  ],
  [
    'GET /ui/pulse',
    view(({ pulse }, { query }) => pulse.view(numberIn(query, 'after') ?? 0), 'cluster'),
  ],
  ['GET /ui/timeline', view((data, { visitor }) => timelineView(data.registryOf(visitor)))],
  [
    'GET /ui/changes',
    view((data, { query, visitor }) => changesView(data.registryOf(visitor), query, visitor.reads)),
  ],
  [
    'GET /ui/locks',
    view((data, { query, visitor }) =>
      data.ask(visitor, query, (registry, at) => locksView(registry, at, query, visitor)),
    ),
  ],
  [
    'GET /ui/sessions',
    view((data, { query, visitor }) =>
      data.ask(visitor, query, (registry, at) => sessionsView(registry, at, query)),
    ),
  ],
  [
    'GET /ui/keys',
    view(async (data, { query, visitor }) => {
      const registry = data.registryOf(visitor);
      return keysView(registry, await momentIn(query, registry), query, visitor.reads);
    }),
  ],
  [
    'GET /ui/key',
    view(async (data, { query, visitor }) => {
      const registry = data.registryOf(visitor);
      return keyAnswer(registry, await momentIn(query, registry), query, visitor);
    }),
  ],
  [
    'GET /ui/machine',
    view((data, { query, visitor }) => machineView(data.registryOf(visitor), query)),
  ],
  [
    'PUT /ui/dead-letter',
    change(async (data, call) => settle(data.registryOf(call.visitor), await call.body.json())),
  ],
  [
    'PUT /ui/key',
    change(async (data, call) => putKey(data.registryOf(call.visitor), await call.body.json())),
  ],
  [
    'DELETE /ui/key',
    change((data, { query, visitor }) => deleteKey(data.registryOf(visitor), query)),
  ],
];

type VisitorsCall = Call & { readonly visitor: Visitor };
type Answer = (data: LiveData, call: VisitorsCall) => unknown;

function view(answer: Answer, right: Right = 'view'): Route {
  return {
    right,
    answer: (call) => {
      const live = liveIn(call);
      const visitor = call.visitor!;
      // One visitor must not get the answer of another.
      const key = `${visitor.key} ${call.request.url}`;
      return live.replies.get(key, () => reply(answer, live, { ...call, visitor }));
    },
  };
}

function change(answer: Answer): Route {
  return {
    right: 'change',
    answer: async (call) => {
      const live = liveIn(call);
      try {
        return await reply(answer, live, { ...call, visitor: call.visitor! });
      } finally {
        // Also after a failure: the key may have changed meanwhile, or still change.
        live.replies.clear();
      }
    },
  };
}

async function reply(answer: Answer, live: LiveData, call: VisitorsCall): Promise<Reply> {
  return json(await answer(live, call));
}

/** @throws HttpError while the node starts */
export function liveIn({ live }: Call): LiveData {
  if (live !== undefined) return live;
  throw new HttpError(503, 'this node is starting: try again soon');
}
