/**
 * A plain HTTP service that may import a package, and start a lone replica. It runs in a project
 * that has the package installed, and prints what it has used.
 */
const { name, address, idleMs, create } = JSON.parse(process.argv[2]);

function cpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

function startReplica({ Holdfast, MemoryLogStore }) {
  const store = new MemoryLogStore();
  const options = {
    discover: [address],
    listen: address,
    voters: 1,
    ...(create && { create }),
    store,
    log() {},
  };
  // 0.5.0 has no services.
  return Holdfast.service === undefined
    ? Holdfast.start({ ...options, clusterName: 'bench' })
    : Holdfast.service('bench', options).start();
}

const before = cpuMs();
const library = name === undefined ? undefined : await import(name);
const importMs = cpuMs() - before;
if (address !== undefined) await startReplica(library);
const readyMs = cpuMs();
// An `import` would also load a WebSocket client, and with it modules that a replica needs.
process.getBuiltinModule('node:http').createServer().listen(0, '127.0.0.1');
setTimeout(() => {
  console.log(JSON.stringify({ importMs, readyMs, megabytes: process.memoryUsage.rss() / 1e6 }));
  process.exit();
}, idleMs ?? 0);
