/** Every name that each entry point exports today is still there, and so is what hangs on it. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { check, deepEqual, equal, finish, ok, record } from '../checks.mjs';

const file = new URL('./exports.json', import.meta.url);
const entries = [
  '',
  '/client',
  '/conformance',
  '/jepsen-lite',
  '/adapters/sqlite',
  '/adapters/level',
  '/adapters/s3',
  '/adapters/express-session',
  '/adapters/express-rate-limit',
];
const membersOf = (value) => {
  if (typeof value === 'function' && value.prototype !== undefined) {
    const names = [];
    for (
      let at = value.prototype;
      at && at !== Object.prototype && at !== Error.prototype;
      at = Object.getPrototypeOf(at)
    ) {
      names.push(...Object.getOwnPropertyNames(at));
    }
    return [...new Set(names)].filter((name) => name !== 'constructor').toSorted();
  }
  return typeof value === 'object' ? Object.keys(value).toSorted() : [];
};
const read = (...path) => readFileSync(join(...path), 'utf8');
const now = {};
for (const entry of entries) {
  const name = `holdfast${entry}`;
  now[name] = Object.fromEntries(
    Object.entries(await import(name)).map(([one, value]) => [
      one,
      [typeof value, ...membersOf(value)],
    ]),
  );
}

const before = JSON.parse(readFileSync(file, 'utf8'));
for (const [entry, names] of Object.entries(before)) {
  await check(`${entry} exports what it did`, async () => {
    for (const [name, [kind, ...members]] of Object.entries(names)) {
      const [kindNow, ...membersNow] = now[entry][name] ?? [];
      equal(kindNow, kind, `${entry}: ${name} is ${kindNow}`);
      deepEqual(
        members.filter((member) => !membersNow.includes(member)),
        [],
        `${name} lost members`,
      );
    }
  });
}
await check('package.json can be imported, and names both commands', async () => {
  const { default: info } = await import('holdfast/package.json', { with: { type: 'json' } });
  ok(info.bin.holdfast && info.bin['jepsen-lite']);
  equal(info.type, 'module');
});
await check('the programs name every export of every entry point, types included', () => {
  const programs = ['api', 'types'].flatMap((folder) =>
    readdirSync(folder).flatMap((name) => (name.endsWith('.json') ? [] : read(folder, name))),
  );
  const code = programs.join('\n').replaceAll(/^\s*(\/?\*|\/\/).*/gm, '');
  const named = new Set(code.match(/\w+/g));
  const { exports } = JSON.parse(read('node_modules/holdfast/package.json'));
  for (const { types } of Object.values(exports).filter((one) => one.types !== undefined)) {
    const lists = read('node_modules/holdfast', types).match(/^export (type )?\{.*?\}/gm);
    const names = lists.join('').match(/\w+(?=,| \})/g);
    const missing = names.filter((name) => !named.has(name));
    deepEqual(missing, [], `no program names ${missing.join(', ')} of ${types}`);
  }
});
record('api/exports.json', () => now);
finish();
