/** `mover.mjs DATA KIND [STEP]` moves a directory's data, and kills itself before that step. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { BackedLogStore } from '../../../dist/src/log-store/index.js';
import { DirectoryStore } from '../../../dist/src/stores/directory-store.js';

const [data, kind, step] = process.argv.slice(2);
let left = Number(step);

function countCalls(owner, name) {
  const call = owner[name];
  owner[name] = (path, ...rest) => {
    const isOfLock = /lock|owner/.test(path.slice(data.length));
    if (!isOfLock && fs.existsSync(path) && left-- === 0) process.kill(process.pid, 'SIGKILL');
    return call(path, ...rest);
  };
}

countCalls(fs, 'renameSync');
countCalls(fs.promises, 'rm');
syncBuiltinESMExports();

for (const name of ['write', 'saveSnapshot']) {
  const call = BackedLogStore.prototype[name];
  BackedLogStore.prototype[name] = function (...args) {
    if (left-- === 0) process.kill(process.pid, 'SIGKILL');
    return call.apply(this, args);
  };
}

// Exceeding `ulimit -f` then fails the write, and does not end the process.
process.on('SIGXFSZ', () => undefined);
const store = await new DirectoryStore(data, kind, {}, console.log).prepare(true);
console.log(`uses ${store.kind}`);
