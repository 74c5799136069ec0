/** Three replicas in real processes, whose event loops have long iterations. */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { IS_FULL } from '../support/forms.ts';
import { freeAddresses } from '../support/ports.ts';
import { thirdOf } from '../support/thirds.ts';
import { prints, Project, until, type Child } from './one-machine/project.ts';

const PROGRAM = resolve('test/service/busy/program.mjs');
const ITERATIONS_MS = IS_FULL ? [300, 600, 1_000, 2_000] : [300, 2_000];
/** Up to this length of an iteration, calls and locks must not fail. */
const MAX_SERVING_MS = 600;
/** Twice the silence after which a voter counts as dead. */
const LOAD_MS = 20_000;
const IN_MEMORY = { HOLDFAST_MAY_LOSE_DATA: 'true' };
const SETUPS = {
  'in memory': () => IN_MEMORY,
  'with backups': (folder: string) => ({ ...IN_MEMORY, HOLDFAST_BACKUPS: `${folder}/backups` }),
  'on disks': (folder: string, at: number) => ({ HOLDFAST_DATA: `${folder}/data-${at}` }),
};

const lastRole = ({ output }: Child) => output.match(/^\w+(?= of \d voters)/gm)?.at(-1);
const written = ({ output }: Child) => output.match(/(?<=^wrote )\S+(?=\n)/gm) ?? [];

async function outlastPeak(replicas: readonly Child[], iterationMs: number): Promise<void> {
  for (const replica of replicas) await prints(replica, /of 3 voters\n[^]*wrote/);
  const starts = replicas.map(({ output }) => output.length);
  for (const replica of replicas) replica.send(String(iterationMs));
  await sleep(LOAD_MS);
  for (const [at, replica] of replicas.entries()) {
    const output = replica.output.slice(starts[at]);
    assert.doesNotMatch(output, /of [012] voters|is gone|has not responded/);
    // On a busy machine, the start may have caused the warning of this minute.
    assert.match(replica.output, /this process is overloaded/);
    assert.doesNotMatch(output, /this process is overloaded[^]*(slow request:|is overloaded)/);
    if (iterationMs <= MAX_SERVING_MS) assert.doesNotMatch(output, /^failed/m);
  }
}

async function outlastLeader(replicas: readonly Child[]): Promise<void> {
  const leader = await until('a leader', () => replicas.find((one) => lastRole(one) === 'leader'));
  const others = replicas.filter((one) => one !== leader);
  leader.kill('SIGKILL');
  await until('the busy replicas elect one', () =>
    others.some((one) => lastRole(one) === 'leader'),
  );
  const acknowledged = replicas.flatMap(written);
  const reader = others[0]!;
  reader.output = '';
  for (const replica of others) replica.send('0');
  await prints(reader, /^wrote/m);
  reader.send('check');
  const stored = await until('the keys', () =>
    /^stored (.*)\./m.exec(reader.output)?.[1]?.split(','),
  );
  assert.deepEqual(
    acknowledged.filter((key) => !stored.includes(key)),
    [],
  );
}

for (const [name, variablesOf] of thirdOf(Object.entries(SETUPS))) {
  describe(`busy replicas ${name}`, { concurrency: true }, () => {
    for (const iterationMs of ITERATIONS_MS) {
      test(`[BUSY-1] [BUSY-7] three voters outlast iterations of ${iterationMs} ms`, async () => {
        await using project = new Project('a secret of the tests with 32 characters or more');
        const addresses = await freeAddresses(3);
        const replicas = addresses.map((address, at) =>
          project.start([PROGRAM], {
            HOLDFAST_DISCOVER: addresses.join(),
            HOLDFAST_LISTEN: address,
            ...variablesOf(project.path, at),
          }),
        );
        if (name !== 'with backups') await project.init(addresses);
        await outlastPeak(replicas, iterationMs);
        await outlastLeader(replicas);
      });
    }
  });
}
