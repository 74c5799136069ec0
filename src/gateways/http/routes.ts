/** All routes, each with its required permission and its handler. */
import { formatMetrics, METRICS_CONTENT_TYPE } from '../../metrics/index.ts';
import { forGuests } from './guest-metrics.ts';
import { health, livez, readyz } from './health.ts';
import { livePage, type PageFile } from './live-page.ts';
import { HttpError, text, type Reply } from './reply.ts';
import type { Call, Route } from './route.ts';
import { liveIn, UI_ROUTES } from './ui/routes.ts';
import { version } from './version.ts';

type Routes = ReadonlyMap<string, Route>;

const FOR_PROGRAMS: Routes = new Map<string, Route>([
  ['GET /livez', { right: 'probe', handle: livez }],
  ['GET /readyz', { right: 'probe', handle: readyz }],
  ['GET /health', { right: 'probe', handle: health }],
  ['GET /version', { right: 'probe', handle: version }],
  ['GET /metrics', { right: 'metrics', handle: metrics }],
]);

/** Every route, under its method and path. */
export const ROUTES: Routes = new Map<string, Route>([
  ...FOR_PROGRAMS,
  ['GET /', { right: 'probe', handle: page }],
  [
    'POST /login',
    {
      right: 'enter',
      handle: async (call) => liveIn(call).principals.enter(call.request, await call.body.json()),
    },
  ],
  [
    'POST /logout',
    { right: 'enter', handle: (call) => liveIn(call).principals.leave(call.request) },
  ],
  ...Object.entries(UI_ROUTES),
]);

/** Which routes are enabled: all, all but the live page, or only those that etcd clients use. */
export type Shown = 'page' | 'programs' | 'etcd';

const SHOWN: Readonly<Record<Shown, Routes>> = {
  page: ROUTES,
  programs: FOR_PROGRAMS,
  etcd: new Map([...FOR_PROGRAMS].filter(([key]) => /\/(?:health|version)$/.test(key))),
};

function metrics({ node }: Call): Reply {
  if (node === undefined) return text(503, 'this node has no metrics yet: it is starting');
  return {
    status: 200,
    type: METRICS_CONTENT_TYPE,
    body: formatMetrics(forGuests(node)),
  };
}

let file: PageFile | undefined;

/** The page itself holds no data, so it requires no login. */
function page(): Reply {
  file ??= livePage();
  const headers = { 'content-security-policy': file.policy };
  return { status: 200, type: 'text/html', body: file.html, headers };
}

/** Finds the route of a request. Throws `HttpError` if there is none, or if it is disabled. */
export function routeOf(method: string, path: string, shown: Shown): Route {
  const routes = SHOWN[shown];
  const asked = method === 'HEAD' ? 'GET' : method;
  const route = routes.get(`${asked} ${path}`);
  if (route !== undefined) return route;
  const allow = methodsOf(path, routes);
  if (allow === '') throw new HttpError(404, ABSENT[shown] ?? absent(path));
  if (method !== 'OPTIONS') throw new HttpError(405, `${path} takes ${allow}`, { allow });
  return { right: 'probe', handle: () => ({ ...text(200, ''), headers: { allow } }) };
}

const ABSENT: Readonly<Partial<Record<Shown, string>>> = {
  programs:
    'this node serves /livez, /readyz, /health, /version and /metrics only: its live page is ' +
    'turned off by --http-page (in a program by http.page). For a service, or with a secret, ' +
    'run `holdfast page`',
  etcd:
    'this port serves etcd clients only, at /v3/..., /health and /version: probes and the live ' +
    'page are served where --http (the option `http`) says, unless that is off',
};

function absent(path: string): string {
  const nothing = `there is no ${path} here`;
  if (!/^\/v3(?:beta)?\//.test(path)) return nothing;
  return `${nothing}: clients of etcd use the port of --listen, if the option \`etcd\` is on`;
}

/**
 * Returns the `Allow` header for a path; '' for an unknown path. `*` stands for the whole server.
 */
function methodsOf(path: string, routes: Routes): string {
  const methods = [...routes.keys()]
    .filter((key) => path === '*' || key.endsWith(` ${path}`))
    .flatMap((key) => (key.startsWith('GET ') ? ['GET', 'HEAD'] : key.slice(0, key.indexOf(' '))));
  return methods.length === 0 ? '' : [...new Set(methods), 'OPTIONS'].join(', ');
}
