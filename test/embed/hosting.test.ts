/** What a start says on each platform. `test:hosts` has real containers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeHost } from '../../src/embed/setup/host.ts';
import { checkDevelopment, checkLocal } from '../../src/embed/setup/hosting.ts';
import { releaseCommandOf } from '../../src/embed/backends/one-machine/release-command.ts';

const FLY = { FLY_MACHINE_ID: '1', FLY_APP_NAME: 'shop' };
const RENDER = { RENDER_SERVICE_ID: '1', KUBERNETES_SERVICE_HOST: '127.0.0.1' };
const RAILWAY = { RAILWAY_REPLICA_ID: '1', RAILWAY_PRIVATE_DOMAIN: 'shop.railway.internal' };
const ONLY_CLIENTS = /^(?!.*(=local|=dns)).*set HOLDFAST_ENDPOINTS/;

test("[SERVICE-50] the start's error has the remedy of its platform", () => {
  for (const [variables, remedy] of [
    [FLY, /dns:shop\.internal:7400.*with a volume/],
    [{ ...RENDER, RENDER_DISCOVERY_SERVICE: 'shop-discovery' }, /on Render.*dns:shop-discovery/],
    [RAILWAY, /dns:shop\.railway\.internal:7400/],
    [{ DYNO: 'web.1' }, /^(?!.*=dns).*=local, HOLDFAST_SECRET, HOLDFAST_BACKUPS.*MAY_LOSE_DATA/],
    [{ DYNO: 'web.1', HEROKU_DNS_FORMATION_NAME: 'web.shop' }, /dns:web\.shop:7400/],
    [{ ECS_CONTAINER_METADATA_URI: 'set' }, /^(?!.*=local).*Cloud Map/],
    [{ KUBERNETES_SERVICE_HOST: '127.0.0.1' }, /^(?!.*=local).*headless/],
    [{ K_SERVICE: 'shop' }, ONLY_CLIENTS],
    [{ AWS_LAMBDA_FUNCTION_NAME: 'shop' }, ONLY_CLIENTS],
    [{ VERCEL_REGION: 'fra1' }, ONLY_CLIENTS],
    [{ VERCEL_REGION: 'dev1' }, /=local/],
    [{ NODE_ENV: 'production' }, /=local, and HOLDFAST_DATA.*=dns/],
  ] as const) {
    assert.throws(() => checkDevelopment(describeHost({ variables })), remedy);
  }
});

function verdictOf(...call: Parameters<typeof checkLocal>): string {
  try {
    const { loss = '', warning = '' } = checkLocal(...call);
    const found = [/no volume|a cache/.exec(loss), /one instance|no backups/.exec(warning)];
    return found.flatMap((one) => one?.[0] ?? []).join(', ') || 'fine';
  } catch (error) {
    assert.match(String(error), /local cannot work/);
    return 'rejected';
  }
}

test('[SERVICE-50] `local` is rejected where no deploy works, and warns where one may not', () => {
  const places = [
    { lacksVolume: false, hasBackups: true },
    { lacksVolume: false, hasBackups: false },
    { lacksVolume: true, hasBackups: true },
    { lacksVolume: true, hasBackups: false },
  ];
  for (const [variables, isContainer, expected] of [
    [{}, false, ['fine', 'fine', 'fine', 'fine']],
    [{}, true, ['fine', 'fine', 'no volume, one instance', 'no volume']],
    [FLY, false, ['one instance', 'one instance', 'no volume, one instance', 'no volume']],
    [RAILWAY, true, ['fine', 'no backups', 'no volume, one instance', 'no volume']],
    [RENDER, true, ['fine', 'no backups', 'rejected', 'a cache']],
    [
      { ...RENDER, RENDER_SERVICE_TYPE: 'worker' },
      true,
      ['fine', 'no backups', 'no volume, one instance', 'no volume'],
    ],
    [{ K_SERVICE: 'shop' }, true, ['rejected', 'a cache', 'rejected', 'a cache']],
    [{ K_SERVICE: 'shop', FUNCTIONS_EMULATOR: 'true' }, false, ['fine', 'fine', 'fine', 'fine']],
  ] as const) {
    const found = places.map((one) =>
      verdictOf(describeHost({ variables }), { ...one, path: '/data', isContainer }),
    );
    assert.deepEqual(found, expected, JSON.stringify(variables));
  }
});

test('[SERVICE-51] only a command uses the instance with the volume, at its open port', () => {
  const open = { data: '/data', listen: '[::]:7401' };
  const command = { ...FLY, RELEASE_COMMAND: '1' };
  for (const [variables, options, isServer, expected] of [
    [command, open, true, 'shop.internal:7401'],
    [command, { ...open, listen: '127.0.0.1:7401' }, false, 'unreachable'],
    [FLY, open, false, undefined],
    [RAILWAY, open, false, 'shop.railway.internal:7401'],
    [RAILWAY, open, true, undefined],
    [RAILWAY, {}, false, undefined],
    [{ DYNO: 'run.1' }, open, true, 'unreachable'],
    [{ DYNO: 'web.1' }, open, false, undefined],
    [{}, open, false, undefined],
  ] as const) {
    const found = releaseCommandOf(describeHost({ variables }), options, isServer);
    assert.equal(found && (found.endpoint ?? 'unreachable'), expected, JSON.stringify(variables));
  }
});
