/** What a process concludes about its host. "What counts as production" in the manual agrees. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeHost, type Host, type HostFacts } from '../../src/embed/setup/host.ts';
import { RegistryStateMachine } from '../../src/registry/index.ts';
import { serviceUpgrades } from '../../src/server/lifecycle/service-upgrades.ts';

const PM2 = { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: '/var/lib/shop' };
const SECRET = { HOLDFAST_SECRET: 's' };
const POD = { KUBERNETES_SERVICE_HOST: '127.0.0.1' };
const [DEVELOPMENT, TEST] = [{ NODE_ENV: 'development' }, { NODE_ENV: 'test' }];
const SURELY = 'isProduction isSurelyProduction needsMode';

const ROWS: readonly (readonly [string, HostFacts, string])[] = [
  ['pm2 without NODE_ENV', { variables: PM2 }, ''],
  ['a secret without NODE_ENV', { variables: SECRET }, 'isProduction needsMode'],
  [
    'a test on Kubernetes',
    { variables: { ...POD, ...TEST } },
    'isTest isProduction isSurelyProduction platform deployedOn',
  ],
  ['a test with a secret', { variables: { ...SECRET, ...TEST } }, 'isTest'],
  ['a test file', { variables: { NODE_TEST_CONTEXT: 'child' }, script: 'a.test.js' }, 'isTest'],
  ['its child', { variables: { NODE_TEST_CONTEXT: 'child' }, script: 'server.js' }, ''],
  [
    'a laptop with a secret',
    { variables: { ...SECRET, ...DEVELOPMENT } },
    'isDevelopment needsMode',
  ],
  ['NODE_ENV', { variables: { NODE_ENV: 'production ' } }, SURELY],
  ['a platform', { variables: { DYNO: 'web.1' } }, `${SURELY} platform deployedOn`],
  [
    'its emulator',
    { variables: { K_SERVICE: 'a', FUNCTIONS_EMULATOR: '1' } },
    `${SURELY} platform`,
  ],
  ["SvelteKit's server", { variables: {}, server: 'sveltekit' }, `server ${SURELY}`],
  ['vite preview', { variables: { NODE_ENV: 'production' }, server: 'local-preview' }, 'server'],
  ['a build', { variables: { NEXT_PHASE: 'phase-production-build' } }, 'isBuild'],
];

const wordsOf = (host: Host) =>
  Object.entries(host)
    .flatMap(([name, value]) => (value ? name : []))
    .join(' ');

test('[SERVICE-5] one function describes the host', () => {
  for (const [name, facts, expected] of ROWS)
    assert.equal(wordsOf(describeHost(facts)), expected, name);
});

test('[LEVEL-51] an unused level waits for a day, whatever the host seems to be', () => {
  for (const stage of ['development', 'production'] as const)
    assert.equal(serviceUpgrades(new RegistryStateMachine(), { stage }).unusedLevelMs, 86_400_000);
});

const environmentOf = (variables: HostFacts['variables']) =>
  describeHost({ variables }).deployedOn?.environment;
const railway = (id: string) => ({ RAILWAY_REPLICA_ID: 'r', RAILWAY_ENVIRONMENT_ID: id });

test('[AUTO-22] a preview has another environment than production and its next deploy', () => {
  assert.notEqual(environmentOf(railway('a')), environmentOf(railway('b')));
  const render = environmentOf({ RENDER_SERVICE_ID: 'a', IS_PULL_REQUEST: 'false' });
  assert.equal(environmentOf({ RENDER_SERVICE_ID: 'b' }), render);
  assert.notEqual(environmentOf({ RENDER_SERVICE_ID: 'b', IS_PULL_REQUEST: 'true' }), render);
});
