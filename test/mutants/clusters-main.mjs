/** The process that explores for the given milliseconds, or simulates the given seeds. */
const KIT = '../../dist/jepsen-lite';
/** Together these have every kind of event. */
const PLANS = [
  { isEmpty: true, timeouts: 2, repeats: 1 },
  { timeouts: 1, commands: 1, reads: 1, repeats: 1 },
  { timeouts: 2, commands: 1, cuts: 1, singleEntries: true },
  { timeouts: 1, commands: 1, slowWrites: 1, crashes: 1 },
  { commands: 1, transfers: 1, repeats: 1, ticks: 2 },
  { timeouts: 1, changes: 1, losses: 1 },
  { commands: 2, snapshots: 1, cuts: 1, repeats: 1 },
];
const FAULTS_MS = 10_000;

function cpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

async function explore([budgetMs]) {
  const { Cluster } = await import(`${KIT}/exploration/cluster.js`);
  const { initialStateOf } = await import(`${KIT}/exploration/initial-state.js`);
  const { optionsText, settingOf } = await import(`${KIT}/exploration/budget.js`);
  const { Search } = await import(`${KIT}/exploration/search.js`);
  for (const plan of PLANS) {
    const setting = settingOf(plan);
    const cluster = new Cluster(setting);
    const endMs = cpuMs() + budgetMs / PLANS.length;
    const search = new Search(cluster, { ms: Infinity, bytes: Infinity });
    const { finding } = await search.run(initialStateOf(cluster, setting), () => cpuMs() < endMs);
    if (finding !== undefined) console.log(`violation ${finding.check}, ${optionsText(plan)}`);
  }
}

async function simulate(seeds) {
  const { runSimulation } = await import(`${KIT}/simulation/run.js`);
  for (const seed of seeds) {
    const startMs = cpuMs();
    const { violation } = (await runSimulation({ seed, overrides: { faultsMs: FAULTS_MS } }))
      .record;
    if (violation !== undefined) console.log(`violation ${violation.check}, seed ${seed}`);
    const reached = globalThis.mutantProbes.take();
    console.log(JSON.stringify({ seed, cpuMs: cpuMs() - startMs, reached }));
  }
}

const [name, ...numbers] = process.argv.slice(2);
await { explore, simulate }[name](numbers.map(Number));
