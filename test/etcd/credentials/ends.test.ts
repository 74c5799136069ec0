/** The table in docs/reference/credentials.md: each cell, at each entry point that accepts it. */
import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MemoryLogStore, restoreBackup } from '../../../src/index.ts';
import { systemEnvironment } from '../../../src/node/index.ts';
import { RegistryStateMachine } from '../../../src/registry/index.ts';
import { readStoredRegistry } from '../../../src/server/lifecycle/stored-state.ts';
import { openAuthToken, sealAuthToken } from '../../../src/server/auth/auth-tokens.ts';
import { certify, type Certified } from '../../embed/support/certificates.ts';
import { until } from '../../support/until.ts';
import { ADA, OTHER_ROOT, OWN, ROOT, Site } from './site.ts';
import { WAYS_IN, type Credential, type WayName } from './ways-in.ts';

/**
 * How long credentials with a date last. It doubles when a busy machine needs longer to connect.
 */
let lifetimeMs = 5_000;
const LONGEST_LIFETIME_MS = 40_000;

/** The credential expired before the test had seen it work. */
class ExpiredEarly extends Error {}

async function withTimeToConnect(attempt: () => Promise<void>): Promise<void> {
  const triedMs = lifetimeMs;
  try {
    await attempt();
  } catch (error) {
    if (!(error instanceof ExpiredEarly) || triedMs >= LONGEST_LIFETIME_MS) throw error;
    lifetimeMs = Math.max(lifetimeMs, 2 * triedMs);
    await withTimeToConnect(attempt);
  }
}

/** Rethrows an error of the setup. Dates of certificates have whole seconds. */
function failSetup(endsAt = Infinity): (cause: unknown) => never {
  return (cause) => {
    throw Date.now() < endsAt - 2_000 ? cause : new ExpiredEarly('too slow', { cause });
  };
}

const ALL: readonly WayName[] = ['native', 'gRPC', 'JSON', 'page'];

/** A credential, and the date at which it has ended if it is one that expires. */
interface Issued extends Credential {
  readonly endsAt?: number;
}

interface Cell {
  readonly start?: () => Promise<Site>;
  /** Replaces that of the row. */
  readonly issue?: (site: Site) => Promise<Issued>;
  readonly end: (site: Site, issued: Issued) => Promise<unknown> | void;
  /** The node is stopped meanwhile, so no connection stays open. */
  readonly restarts?: true;
}

interface Row {
  readonly ways: readonly WayName[];
  readonly issue: (site: Site) => Promise<Issued>;
  readonly ends: Readonly<Record<string, Cell>>;
}

const expiry = (_: Site, { endsAt }: Issued): Promise<void> => sleep(endsAt! - Date.now() + 5);
const removalOf = (type: string): Row['ends'] => ({
  'the removal of its login': { end: (site) => site.removeLogin(type) },
  'the removal of its user': { end: (site) => site.access.removeUser('ada') },
});
const WITH_PASSWORD: Row['ends'] = {
  'a new password': { end: (site) => site.access.setPassword('ada', 'another') },
  ...removalOf('password'),
};

function byPassword(issue: (site: Site) => Promise<Issued>): Row['issue'] {
  return async (site) => {
    await site.access.setPassword('ada', ADA.password);
    return await issue(site);
  };
}

async function shortToken(site: Site): Promise<Issued> {
  const expires = lifetimeMs;
  const { token } = await site.access.createToken('ada', { expires });
  // Leaders note their date within 100 ms.
  return { token, endsAt: Date.now() + expires + 150 };
}

/** Seals a token again with an earlier end, by the secret in the node's store. */
async function shortened(site: Site, token: string): Promise<Issued> {
  await site.node.stop();
  const registry = new RegistryStateMachine();
  const environment = systemEnvironment();
  await registry.restore((await readStoredRegistry({ store: site.store }, environment)).chunks);
  await site.store.close();
  await site.startNode();
  await site.node.registry.revision();
  const { secret } = registry.view.rights.records;
  const endsAt = Date.now() + lifetimeMs;
  return { token: sealAuthToken(secret, { ...openAuthToken(secret, token)!, endsAt }), endsAt };
}

async function certificate(site: Site, by: Certified, lifeMs?: number): Promise<Issued> {
  await site.access.addCertificate('ada', 'ada');
  return await certified('ada', by, lifeMs);
}

async function certified(name: string, by: Certified, lifeMs = 86_400_000): Promise<Issued> {
  const endsAt = Date.now() + lifeMs;
  const { cert, key } = await certify(name, { by, endsAt });
  // A certificate is valid through its last second.
  return { certificate: { cert, key }, endsAt: endsAt + 1_000 };
}

const RESTART: Cell = {
  issue: shortToken,
  restarts: true,
  async end(site, issued) {
    await site.node.stop();
    await expiry(site, issued);
    await site.startNode();
  },
};

function removeOtherAuthority({ node }: Site): void {
  const { cert, key } = OWN['a']!;
  node.renewCertificates({ cert, key, ca: ROOT.cert });
}

const TABLE: Readonly<Record<string, Row>> = {
  'a password': {
    ways: ['native', 'page'],
    issue: byPassword(() => Promise.resolve({ login: ADA })),
    ends: WITH_PASSWORD,
  },
  "etcd's auth token": {
    ways: ['gRPC', 'JSON'],
    issue: byPassword(async (site) => ({ token: await site.etcdToken() })),
    ends: {
      'its date': {
        issue: byPassword(async (site) => shortened(site, await site.etcdToken())),
        end: expiry,
      },
      ...WITH_PASSWORD,
    },
  },
  "the page's cookie": {
    ways: ['page'],
    issue: byPassword(async (site) => ({ cookie: await site.pageCookie() })),
    ends: {
      'logging out': { end: (site, issued) => site.post('/logout', {}, issued) },
      ...WITH_PASSWORD,
    },
  },
  'a token': {
    ways: ALL,
    issue: (site) => site.access.createToken('ada'),
    ends: {
      'its date': { issue: shortToken, end: expiry },
      'its date, without a leader': {
        start: () => Site.start(['a', 'b']),
        issue: shortToken,
        end: (site, issued) => Promise.all([site.nodes.get('b')!.stop(), expiry(site, issued)]),
      },
      'its date, in an outage': RESTART,
      'its date, in an outage at level 3': {
        ...RESTART,
        start: () => Site.start(['a'], () => ({ holdLevel: true })),
      },
      'its date, in a backup that is restored later': {
        issue: shortToken,
        restarts: true,
        async end(site, issued) {
          const backup: Uint8Array[] = [];
          for await (const chunk of site.node.backup()) backup.push(Buffer.from(chunk));
          await site.node.stop();
          await expiry(site, issued);
          site.store = new MemoryLogStore();
          const peers = { a: site.address };
          await restoreBackup({ file: Readable.from(backup), store: site.store, id: 'a', peers });
          await site.startNode();
        },
      },
      ...removalOf('token'),
    },
  },
  'a token that a token has created': {
    ways: ALL,
    issue: async (site) => ({
      token: await site.derive((await site.access.createToken('ada')).token),
    }),
    ends: {
      'the date of that token': {
        async issue(site) {
          const parent = await shortToken(site);
          return { ...parent, token: await site.derive(parent.token!) };
        },
        end: expiry,
      },
      'the removal of that token': { end: (site) => site.removeLogin('token') },
    },
  },
  "a client's certificate": {
    ways: ALL,
    issue: (site) => certificate(site, OTHER_ROOT),
    ends: {
      'its date': { issue: (site) => certificate(site, ROOT, lifetimeMs), end: expiry },
      'the date of its authority': {
        async issue(site) {
          const endsAt = Date.now() + lifetimeMs;
          const middle = await certify('middle', { by: ROOT, isAuthority: true, endsAt });
          return { ...(await certificate(site, middle)), endsAt: endsAt + 1_000 };
        },
        end: expiry,
      },
      'the removal of its authority': { end: removeOtherAuthority },
      ...removalOf('certificate'),
    },
  },
  "a member's certificate": {
    ways: ['native', 'page'],
    issue: () => certified('a', OTHER_ROOT),
    ends: {
      'its date': { issue: () => certified('a', ROOT, lifetimeMs), end: expiry },
      'the removal of its authority': { end: removeOtherAuthority },
      'the removal of the member': {
        start: () => Site.start(['a', 'b']),
        issue: () => certified('b', ROOT),
        end: ({ node }) => node.removeMember('b'),
      },
    },
  },
};

async function check({ ways, issue }: Row, cell: Cell): Promise<void> {
  await using site = await (cell.start?.() ?? Site.start());
  const issued = await (cell.issue ?? issue)(site);
  const clients = ways.map((name) => ({ name, way: WAYS_IN[name](site, issued) }));
  const each = (work: (client: (typeof clients)[number]) => Promise<unknown> | void) =>
    Promise.all(clients.map(async (client) => work(client)));
  const watches = new Map<string, (() => boolean) | undefined>();
  try {
    await each(async ({ name, way }) => {
      assert.equal(await way.read(), true, `${name}: valid`);
      await way.disconnect();
      assert.equal(await way.read(), true, `${name}: valid in a resumed session`);
      watches.set(name, await way.watch?.());
      if (cell.restarts) await way.disconnect();
    }).catch(failSetup(issued.endsAt));
    await cell.end(site, issued);
    await each(async ({ name, way }) => {
      await until(`${name}: the end of the watch`, watches.get(name) ?? (() => true));
      assert.equal(await way.read(), false, `${name}: on the open connection`);
      await way.disconnect();
      assert.equal(await way.read(), false, `${name}: on a new connection`);
    });
  } finally {
    await each(({ way }) => way.disconnect());
  }
}

describe('credentials', { concurrency: 4 }, () => {
  for (const [credential, row] of Object.entries(TABLE)) {
    for (const [cause, cell] of Object.entries(row.ends)) {
      test(`[SRV-850] ${credential} ends with ${cause}`, () =>
        withTimeToConnect(() => check(row, cell)));
    }
  }
});

/** Without the node `b`, the node `a` has no majority. */
async function losesB(
  own: Certified,
  end: (site: Site) => Promise<void> | void,
  endsAt?: number,
): Promise<void> {
  const tls = { cert: own.cert, key: own.key, ca: ROOT.cert + OTHER_ROOT.cert };
  const optionsOf = (id: string) => (id === 'b' ? { tls } : {});
  const signal = endsAt === undefined ? undefined : AbortSignal.timeout(lifetimeMs);
  await using site = await Site.start(['a', 'b'], optionsOf, signal).catch(failSetup(endsAt));
  await end(site);
  await until('no leader', () => [...site.nodes.values()].every((one) => !one.status().leader));
}

describe('members', { concurrency: true }, () => {
  test('[NET-850] open connections between nodes end with their certificate', () =>
    withTimeToConnect(async () => {
      const endsAt = Date.now() + lifetimeMs;
      const own = await certify('b', { by: ROOT, endsAt });
      await losesB(own, () => sleep(endsAt - Date.now()), endsAt);
    }));

  test('[NET-850] open connections between nodes end with their authority', async () => {
    await losesB(await certify('b', { by: OTHER_ROOT }), removeOtherAuthority);
  });
});
