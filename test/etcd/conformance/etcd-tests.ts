/** etcd's own end-to-end tests, which start our nodes in place of etcd. */
import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { thirdOf } from '../../support/thirds.ts';
import { EXCEPTIONS, NOT_MEANT } from './etcd-tests/exceptions.ts';
import { runTests, type OnOutcome } from './etcd-tests/test-run.ts';
import { buildTests } from './etcd-tests/build.ts';
import { GO_PACKAGES } from './go.ts';
import { run, type SuiteContext, type Suite } from './suite.ts';

const PACKAGES = ['etcd-client', 'curl', 'iproute2', 'openssl', ...GO_PACKAGES];
const COMMAND = fileURLToPath(new URL('./etcd-tests/etcd-command.js', import.meta.url));
/** The reason in a failed test's output, among traces and the output of other programs. */
const REASON = /^ {4}\w+\.go:\d+: |^panic: /;
const SHOWN_CHARACTERS = 1_000;

/** This many tests run concurrently. They mostly wait. */
const PARTS = cpus().length + 1;
/** These tests have limits that a busy machine misses, so they run alone. */
const ALONE = new Set([
  // It hashes 100 passwords within 60 s, which takes 40 s on a slow machine.
  'TestCtlV3AuthCertCNWithWithConcurrentOperation',
  // They interrupt etcdctl 200 ms after its start, when it must have its signal handler.
  'TestCtlV3Elect',
  'TestCtlV3Lock',
]);

export const ETCD_TESTS: Suite = { name: 'etcd-tests', packages: PACKAGES, check: runSuite };

async function runSuite(context: SuiteContext): Promise<void> {
  const { directory, guard, report, only } = context;
  const program = await buildTests(directory, programsIn(directory));
  const { stdout } = await run(program.file, ['-test.list', only ?? '.']);
  const all = stdout.split('\n').filter((name) => name.startsWith('Test') && !isNotMeant(name));
  const names = thirdOf(all);
  let [passed, excepted] = [0, 0];
  const onOutcome: OnOutcome = (name, isGood, output) => {
    const reason = EXCEPTIONS[name];
    if (reason === undefined && isGood) passed += 1;
    else if (reason === undefined) {
      for (const line of output)
        if (REASON.test(line)) console.log(line.slice(0, SHOWN_CHARACTERS));
      report(`${name} of etcd`, false);
    } else if (isGood) report(`${name} passes now, though it is an exception: ${reason}`, false);
    else excepted += 1;
  };
  const shares = Array.from({ length: PARTS }, (_, i) =>
    names.filter((name, n) => n % PARTS === i && !ALONE.has(name)),
  );
  await Promise.all(shares.map((share) => runTests(program, share, guard, onOutcome)));
  const alone = names.filter((name) => ALONE.has(name));
  if (alone.length > 0) await runTests(program, alone, guard, onOutcome);
  report(`${passed} of etcd's own tests pass; ${excepted} are exceptions`, passed > 0);
}

/** Creates the programs that the tests run as etcd and etcdctl. */
function programsIn(directory: string): string {
  const programs = join(directory, 'bin');
  mkdirSync(programs);
  symlinkSync('/usr/bin/etcdctl', join(programs, 'etcdctl'));
  const etcd = join(programs, 'etcd');
  writeFileSync(
    etcd,
    `#!/bin/sh\nunset NODE_EXTRA_CA_CERTS\nexec '${process.execPath}' '${COMMAND}' "$@"\n`,
  );
  chmodSync(etcd, 0o755);
  return programs;
}

function isNotMeant(name: string): boolean {
  return NOT_MEANT.some(({ tests }) => tests.test(name));
}
