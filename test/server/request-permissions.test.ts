/**
 * The permissions that each request requires, at every entry point. A request that is in none of
 * these tables fails a test here, or does not compile.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ROUTES } from '../../src/gateways/http/routes.ts';
import type { Right } from '../../src/gateways/http/rights.ts';
import { UNFILTERED, type Request } from '../../src/protocol/index.ts';
import { queueKey, type FencingToken } from '../../src/registry/index.ts';
import { permissionsForRequest } from '../../src/server/requests/request-permissions.ts';
import {
  ALL,
  COMMANDS,
  ENDED,
  inWords,
  QUERIES,
  SESSION,
  type Table,
} from '../registry/permission-tables.ts';
import { NONE } from '../registry/rig.ts';

const same = { id: 1, timeoutMs: 0 } as const;
const watch = { type: 'watch', id: 1, from: 0, filter: UNFILTERED } as const;
const broken = { ...watch, filter: { ...UNFILTERED, causes: ['broken'] } } as const;
const place = queueKey('job', SESSION);

const REQUESTS: Table<Request> = {
  propose: [[{ ...same, type: 'propose', command: NONE }]],
  query: [[{ ...same, type: 'query', consistency: 'local', query: NONE }]],
  leaderQuery: [[{ ...same, type: 'leaderQuery', query: NONE }]],
  status: [[{ type: 'status', id: 1 }]],
  login: [[{ type: 'login', id: 1, step: { type: 'prove', proof: NONE } }]],
  cancel: [[{ type: 'cancel', id: 1 }]],
  watchCredit: [[{ type: 'watchCredit', id: 1, bytes: 1 }]],
  watchProgress: [[{ type: 'watchProgress', id: 1, revision: 1 }]],
  watch: [
    [{ ...watch, start: 'a', end: 'b' }, 'read keys a..b'],
    [{ ...watch, start: '\0mm', end: '\0mm\x01' }, 'read map m'],
    [{ ...watch, start: '\0vorders\0', end: '\0vorders\x01' }, 'read machine orders'],
    [{ ...watch, start: '', end: undefined }, ...ALL],
    [{ ...watch, start: place, end: place, isPlace: true }, 'read key job or lock key job'],
    [
      { ...watch, start: place, end: place, isPlace: true, from: 1 },
      'read key job or lock key job',
      `read key ${place}`,
    ],
    [{ ...watch, start: '\0tt\0k', end: '\0tt\0k', isPlace: true }, 'read table t'],
    [{ ...broken, start: 'a', end: 'b' }, 'read keys a..b'],
    [
      { ...broken, start: 'job/0', end: 'job/1' },
      'read keys job/0..job/1',
      'read key job or lock key job',
    ],
  ],
  awaitGrant: [
    [
      { type: 'awaitGrant', id: 1, name: 'job', session: ENDED, token: 9 as FencingToken },
      'session 4',
    ],
  ],
  backup: [[{ ...same, type: 'backup', consistency: 'local' }, 'backup']],
  member: [[{ ...same, type: 'member', change: { type: 'remove', id: 'a' } }, 'admin']],
  transfer: [[{ ...same, type: 'transfer', to: '' }, 'operate']],
  maintain: [
    [{ ...same, type: 'maintain', action: 'quarantine' }, 'operate'],
    [{ ...same, type: 'maintain', action: 'endQuarantine' }, 'operate'],
    [{ ...same, type: 'maintain', action: 'reinstall' }, 'admin'],
  ],
  examine: [
    [{ type: 'examine', id: 1, diagnostic: { type: 'metrics' } }],
    [{ type: 'examine', id: 1, diagnostic: { type: 'log' } }, 'operate'],
    [{ type: 'examine', id: 1, diagnostic: { type: 'configuration' } }, 'operate'],
    [{ type: 'examine', id: 1, diagnostic: { type: 'logLevel', level: 'info' } }, 'operate'],
    [{ type: 'examine', id: 1, diagnostic: { type: 'profile', durationMs: 1 } }, 'operate'],
    [
      { type: 'examine', id: 1, diagnostic: { type: 'machines', timeoutMs: 0, values: false } },
      'operate',
    ],
    [
      { type: 'examine', id: 1, diagnostic: { type: 'machines', timeoutMs: 0, values: true } },
      'operate',
      ...ALL,
    ],
  ],
};

const HTTP: Readonly<Record<string, Right>> = {
  'GET /': 'probe',
  'GET /livez': 'probe',
  'GET /readyz': 'probe',
  'GET /health': 'probe',
  'GET /version': 'probe',
  'GET /metrics': 'metrics',
  'POST /login': 'enter',
  'POST /logout': 'enter',
  'GET /ui/cluster': 'cluster',
  'GET /ui/pulse': 'cluster',
  'GET /ui/timeline': 'view',
  'GET /ui/changes': 'view',
  'GET /ui/locks': 'view',
  'GET /ui/sessions': 'view',
  'GET /ui/keys': 'view',
  'GET /ui/key': 'view',
  'GET /ui/machine': 'view',
  'GET /ui/queue': 'view',
  'PUT /ui/dead-letter': 'change',
  'PUT /ui/broken-lock': 'change',
  'PUT /ui/key': 'change',
  'DELETE /ui/key': 'change',
};

test('[SM-143] each request that is no command needs the rights of its line', () => {
  const now = {
    isOpen: (session: number) => session === SESSION,
    // Up to revision 1, places in lock queues were stored under ordinary keys.
    keyOfQueueEntry: (name: string, from: number) =>
      from === 1 || name !== place ? name : `\0qjob${place.slice(-16)}`,
  };
  for (const [request, ...required] of Object.values(REQUESTS).flat()) {
    assert.deepEqual(
      inWords(permissionsForRequest(request, now)),
      required,
      JSON.stringify(request),
    );
  }
});

test('[SM-143] there is a line for each command, query, request and route', () => {
  const rights = Array.from(ROUTES, ([route, { right }]) => [route, right]);
  assert.deepEqual(Object.fromEntries(rights), HTTP);
  for (const table of [COMMANDS, QUERIES, REQUESTS]) {
    for (const [type, lines] of Object.entries(table)) {
      assert.ok(lines.length > 0, type);
      for (const [request] of lines) assert.equal(request.type, type);
    }
  }
});
