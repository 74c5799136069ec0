/** The runbooks' steps, on the processes of a service. */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { freeAddresses } from '../support/ports.ts';
import { testInThirds } from '../support/thirds.ts';
import { Project, until, type Child } from './one-machine/project.ts';

const test = testInThirds();
const HOLDFAST = resolve('bin/holdfast.js');
/** Proposes each line of its input. */
const PROGRAM = `import { createInterface } from 'node:readline';
  import { defineStateMachine, Holdfast, HoldfastError } from '${import.meta.resolve('holdfast')}';
  const fragile = defineStateMachine({
    name: 'fragile',
    state: () => ({ count: 0 }),
    apply(state, command) {
      if (command === 'break') throw new HoldfastError('internal', 'the state is broken');
      return ++state.count;
    },
  });
  const node = Holdfast.service('shop', { machines: { fragile } });
  await node.start();
  console.log('is ready');
  for await (const line of createInterface(process.stdin)) {
    const { result } = await node.machine(fragile).propose(line, { timeout: '1m' });
    console.log('count', result);
  }
  process.exit();`;

const prints = (child: Child, text: string) =>
  until(
    () => `${text} in ${child.output}`,
    () => child.output.includes(text),
  );

async function threeReplicas() {
  const addresses = await freeAddresses(3);
  return addresses.map((address, at) => ({
    HOLDFAST_DISCOVER: addresses.join(),
    HOLDFAST_LISTEN: address,
    HOLDFAST_DATA: `data-${at}`,
  }));
}

async function startAll(project: Project, processes: object[], more = {}): Promise<Child[]> {
  project.write('main.mjs', PROGRAM);
  const all = processes.map((variables) => project.start(['main.mjs'], { ...variables, ...more }));
  for (const child of all) await prints(child, 'is ready');
  return all;
}

async function firstDeploy(project: Project, processes: NodeJS.ProcessEnv[]): Promise<Child[]> {
  const replicas = processes.flatMap((variables) => variables['HOLDFAST_LISTEN'] ?? []);
  const starting = startAll(project, processes);
  if (replicas.length > 0) await project.init(replicas);
  return await starting;
}

async function killAll(children: Child[]): Promise<void> {
  for (const child of children) child.kill('SIGKILL');
  await Promise.all(children.map(({ ended }) => ended));
}

async function counts(child: Child, expected: number): Promise<void> {
  child.send('count');
  await prints(child, `count ${expected}`);
}

for (const mode of ['one machine', 'replicas']) {
  test(`[SERVICE-20] HOLDFAST_SKIP_ENTRY skips a failing entry: ${mode}`, async () => {
    await using project = new Project();
    const processes = mode === 'replicas' ? await threeReplicas() : [{}];
    const failing = await firstDeploy(project, processes);
    await counts(failing[0]!, 1);
    failing[0]!.send('break');
    const token = () =>
      /--skip-entry ([\w-]+) \(HOLDFAST_SKIP_ENTRY/.exec(failing.map((one) => one.output).join());
    await until('the token', () => token() !== null);
    await killAll(failing);

    const skipping = await startAll(project, processes, { HOLDFAST_SKIP_ENTRY: token()![1] });
    await counts(skipping[0]!, 2);
    for (const child of skipping) await prints(child, 'no longer needs skipEntries');
    await killAll(skipping);
    await counts((await startAll(project, processes))[0]!, 3);
  });
}

test("holdfast recover heals a lost majority with the service's variables and name", async () => {
  await using project = new Project('a secret of the tests with 32 characters or more');
  const processes = await threeReplicas();
  const [survivor, ...lost] = await firstDeploy(project, processes);
  const command = async (...args: string[]) => {
    const child = project.start([HOLDFAST, ...args], processes[0]);
    return (await child.ended) === 0 ? child.output : '';
  };
  await counts(survivor!, 1);
  await until(
    'three voters',
    async () => (await command('member', 'list')).match(/voter/g)?.length === 3,
  );
  await killAll(lost);
  let id: string | undefined;
  await until("the cluster's id", async () => {
    id = /--abandon ([\w-]+)/.exec(await command('recover', '--cluster', 'shop'))?.[1];
    return id !== undefined;
  });
  assert.notEqual(await command('recover', '--cluster', 'shop', '--abandon', id!), '');
  const replacements = processes
    .slice(1)
    .map((one, at) => ({ ...one, HOLDFAST_DATA: `new-${at}` }));
  await startAll(project, replacements);
  await counts(survivor!, 2);
});
