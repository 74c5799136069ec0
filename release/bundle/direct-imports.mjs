/**
 * Imports each name from the module that defines it. An import from a folder's `index.js` would
 * load the whole folder, since the bundle drops none of our code.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const NAMED = /^(import|export) \{([^}]+)\} from ["'](\.[^"']+)["'];/gm;
const STAR = /^export \* from ["'](\.[^"']+)["'];/gm;
const DECLARED = /^export (?:async )?(?:function\*?|class|const|let) ([\w$]+)/gm;
const known = new Map();

/** Reads `a, b as c` as `[['a', 'a'], ['b', 'c']]`. */
const namesIn = (list) =>
  [...list.matchAll(/([\w$]+)(?: as ([\w$]+))?/g)].map(([, name, as = name]) => [name, as]);

/** Returns the file and the name under which each export of a module is defined. */
function exportsOf(file) {
  if (known.has(file)) return known.get(file);
  const code = readFileSync(file, 'utf8');
  const beside = (path) => join(dirname(file), path);
  const stars = [...code.matchAll(STAR)].flatMap(([, path]) => [...exportsOf(beside(path))]);
  const found = new Map(stars);
  for (const [, name] of code.matchAll(DECLARED)) found.set(name, [file, name]);
  for (const [, kind, list, path] of code.matchAll(NAMED)) {
    if (kind === 'import') continue;
    for (const [name, as] of namesIn(list)) found.set(as, originOf(beside(path), name));
  }
  known.set(file, found);
  return found;
}

const originOf = (file, name) => exportsOf(file).get(name) ?? [file, name];

export function withDirectImports(code, id) {
  return code.replace(NAMED, (_, kind, list, path) =>
    namesIn(list)
      .map(([name, as]) => {
        const [file, origin] = originOf(join(dirname(id), path), name);
        return `${kind} { ${origin} as ${as} } from ${JSON.stringify(file)};`;
      })
      .join('\n'),
  );
}
