/**
 * The modules that the command lines load before they parse a command, which is the cost of each
 * start.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const BUILD = new URL('../../', import.meta.url);
const STATIC_IMPORT = /^(?:import|(?:import|export)\b[^;'"]*?\bfrom)\s*['"]([^'"]+)['"]/gm;

/** Every file of the build and every package that is loaded with this one. */
function loadedWith(entry: string): ReadonlySet<string> {
  const loaded = new Set<string>();
  const load = (url: URL): void => {
    const name = fileURLToPath(url).slice(fileURLToPath(BUILD).length);
    if (loaded.has(name)) return;
    loaded.add(name);
    for (const [, from] of readFileSync(url, 'utf8').matchAll(STATIC_IMPORT)) {
      if (from!.startsWith('.')) load(new URL(from!, url));
      else loaded.add(from!);
    }
  };
  load(new URL(entry, BUILD));
  return loaded;
}

const HEAVY =
  /^zod$|^src\/(?:client\/index|embed|node|server|registry|transport)\b|^jepsen-lite\/(?!cli)/;

for (const entry of ['src/cli/main.js', 'jepsen-lite/cli/main.js']) {
  test(`[CLI-125] ${entry} starts without clients, servers and schemas`, () => {
    const loaded = [...loadedWith(entry)];
    assert.ok(loaded.includes('commander'), 'it follows imports');
    assert.deepEqual(
      loaded.filter((name) => HEAVY.test(name)),
      [],
    );
  });
}

test('[CLI-125] checking a history does not load the code of a cluster', () => {
  const loaded = [...loadedWith('jepsen-lite/cli/commands/check.js')];
  assert.ok(loaded.includes('jepsen-lite/checkers/register.js'), 'it follows imports');
  const clusters =
    /^zod$|^src\/(?:client\/index|embed|node|server)\b|^jepsen-lite\/(?:simulation|real)/;
  assert.deepEqual(
    loaded.filter((name) => clusters.test(name)),
    [],
  );
});

/** Runs `code` in a new process that has the options of V8 that `serve` sets. */
function runTuned(code: string, options: readonly string[] = []) {
  const module = new URL('src/cli/v8-options.js', BUILD).href;
  const program = `import { tuneCollector } from '${module}';
tuneCollector();
${code}`;
  const args = [...options, '--input-type=module', '-e', program];
  return spawnSync(process.execPath, args, { encoding: 'utf8' });
}

test('V8 knows every option that serve sets', () => {
  const { status, stderr } = runTuned('');
  // V8 only prints a line about an option that it does not know.
  assert.deepEqual([status, stderr], [0, '']);
});
