/** A seed repeats only if the code that it runs takes time and randomness from its environment. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sourceFiles } from './sources.ts';
import { filesUsedBy } from './used-files.ts';

const SIMULATORS = [
  'jepsen-lite/simulation/run.ts',
  'jepsen-lite/replicas/run.ts',
  'jepsen-lite/replicas/backups/run.ts',
  'jepsen-lite/one-machine/run.ts',
];

/** The host's clocks, timers and random numbers, as Node.js and `src/system` provide them. */
const AMBIENT = new RegExp(
  [
    String.raw`\b(Date\.now|Math\.random|performance\.now|process\.(hrtime|uptime))\b`,
    String.raw`\bnew Date\(\)`,
    String.raw`\b(getRandomValues|randomUUID|AbortSignal\.timeout|globalThis\.set\w+)\b`,
    // The lookahead leaves out the declaration of an environment's member with such a name.
    String.raw`(?<![.\w])random(Bytes|Int|Fill\w*)\b(?!\??(\(\w+:|:))`,
    String.raw`(?<![.\w])set(Timeout|Interval|Immediate)\b`,
    String.raw`(?<![.\w])alarms(?=\.(set|onWake|stallSince|iterationMs)\b)`,
    String.raw`(?<![.\w])(dateNow|machineClock|readClocks|system(Timers|\w*Environment))\b`,
  ].join('|'),
  'g',
);

/**
 * An import that would give one of these another name, or make it a member of a module's object.
 */
const HIDING_IMPORT = new RegExp(
  [
    String.raw`^import (?!type |\{)[^;]* from 'node:(crypto|timers|perf_hooks|process)`,
    String.raw`^import \{[^}]*\b(random\w+|set(Timeout|Interval|Immediate)|performance|hrtime) as `,
    String.raw`^import \{[^}]*\b(alarms|dateNow|machineClock|scheduler|webcrypto) as `,
    String.raw`^import \{[^}]*\b(hrtime|scheduler|uptime)\b`,
  ].join('|'),
  'm',
);

/** Each use by a file that the simulators import, under the reason why it cannot decide a run. */
const HARMLESS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'the simulator yields to promises, and measures or limits its own running time': {
    'jepsen-lite/checkers/linearizability.ts': 'performance.now',
    'jepsen-lite/simulation/run.ts': 'performance.now performance.now',
    'jepsen-lite/simulation/world.ts': 'setImmediate',
  },
  'it is the default for an environment that a simulation passes': {
    'src/client/time/environment.ts':
      'dateNow randomBytes systemClientEnvironment machineClock Math.random ' +
      'alarms alarms alarms alarms',
    'src/machine/effects/handling.ts': 'systemTimers',
    'src/machine/effects/reports.ts': 'systemTimers',
    'src/server/auth/logins.ts': 'dateNow',
  },
  'it is a nonce, which is never stored and has a fixed length': {
    'src/client/auth/login-channel.ts': 'randomBytes',
    'src/server/auth/auth-tokens.ts': 'randomBytes',
    'src/server/auth/client-login.ts': 'randomBytes',
  },
  'the simulated store replaces the id': { 'src/embed/restore.ts': 'randomUUID' },
  'a simulated holder has no port': { 'src/wire/port-key.ts': 'randomBytes' },
  'simulated clients log in with tokens, not with passwords': {
    'src/server/auth/password-cache.ts': 'randomBytes performance.now',
    'src/wire/password-proof.ts': 'randomBytes',
  },
  'it dates lines of the log, which no simulated code reads': {
    'src/node/runtime/node-logger.ts': 'dateNow',
  },
  'it serves real sockets, threads or files only': {
    'src/client/backup/backup-file.ts': 'randomUUID',
    'src/connections/paced-requests.ts': 'setImmediate machineClock machineClock',
    'src/embed/thread/port-calls.ts': 'machineClock machineClock',
    'src/server/connections/paced-writes.ts': 'setImmediate',
    'src/server/connections/socket-client.ts': 'setImmediate',
    'src/server/requests/query-backpressure.ts': 'machineClock machineClock',
    'src/transport/tcp/peer-verifier.ts': 'dateNow',
    'src/wire/certificate-trust.ts': 'dateNow dateNow dateNow setTimeout randomBytes',
    'src/wire/failure-text.ts': 'dateNow',
    'src/wire/host-lookup.ts': 'systemTimers',
    'src/wire/join-token.ts': 'dateNow',
    'src/wire/secret-certificates.ts': 'randomBytes randomBytes',
    'src/wire/secure-context.ts': 'dateNow',
  },
  'it only yields to the event loop, whose immediates run in a fixed order': {
    'src/log-store/scan-pauses.ts': 'setImmediate setImmediate',
  },
};

/** Returns the ambient names that the code uses, once for each use. */
function usesIn(code: readonly string[]): string {
  const text = code.join('\n').replaceAll(/^import [^;]*;|'[^'\n]*'/gm, '');
  return (text.match(AMBIENT) ?? []).join(' ');
}

const files = filesUsedBy(SIMULATORS, sourceFiles()).filter(
  ({ path }) => !path.startsWith('src/system/'),
);

test('[JEPSEN-10] simulated code imports clocks and randomness by their own names only', () => {
  const hiding = files.filter(({ text }) => HIDING_IMPORT.test(text));
  assert.deepEqual(
    hiding.map(({ path }) => path),
    [],
  );
});

test('[JEPSEN-10] simulated code does not wait for the code of a node to load', () => {
  assert.ok(!files.some(({ path }) => path === 'src/embed/node-loader.ts'));
});

test('[JEPSEN-10] simulated code takes time and randomness from its environment', () => {
  const found = files
    .map(({ path, code }) => [path, usesIn(code)])
    .filter(([, uses]) => uses !== '');
  assert.deepEqual(Object.fromEntries(found), Object.assign({}, ...Object.values(HARMLESS)));
});
