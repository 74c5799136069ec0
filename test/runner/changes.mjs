/** Finds the test files that a change may affect, for `--changed` and `--check`. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** These tests read all sources. */
const READS_TREE = /^test\/(tidy|spec|docs|reference)\b/;
/** Code that may load modules which its imports do not name. */
const LOADS_MORE = /'node:(child_process|worker_threads)'|from 'holdfast|\bimport\([^']/;
const PAGE = /\.md['`]/;
const SPECIFIER = /(?:from |import |import\(|new URL\()'([^']+)\.[jt]s'/g;

const git = (...args) => execFileSync('git', args, { encoding: 'utf8' }).split('\n').slice(0, -1);

/** The files that differ from the commit at which the branch has left `main`, and new files. */
export function changedFiles() {
  const [main = 'HEAD'] = git('for-each-ref', '--format=%(refname)', 'refs/heads/main');
  const [base] = git('merge-base', main, 'HEAD');
  const added = git('ls-files', '--others', '--exclude-standard');
  return [...git('diff', '--name-only', '--no-renames', base), ...added];
}

const modules = new Map();

function moduleAt(path) {
  if (!modules.has(path)) {
    const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
    const imports = [...text.matchAll(SPECIFIER)].map(([, to]) => join(dirname(path), `${to}.ts`));
    // The product names each module that it loads, and only cites pages.
    const own = path.startsWith('src/') ? '' : text;
    modules.set(path, { imports, loadsMore: LOADS_MORE.test(own), readsPages: PAGE.test(own) });
  }
  return modules.get(path);
}

/** Returns the file and all that it imports, directly or not. */
function reachedFrom(path) {
  const reached = new Set([path]);
  for (const one of reached) for (const next of moduleAt(one).imports) reached.add(next);
  return reached;
}

/** Whether a test file may give another result after a change to these files. */
export function isAffected(path, changed) {
  const reached = reachedFrom(path);
  const used = [...reached].map(moduleAt);
  return changed.some((file) => {
    if (READS_TREE.test(path) || reached.has(file)) return true;
    if (file.endsWith('.test.ts')) return false;
    if (file.endsWith('.md')) return used.some(({ readsPages }) => readsPages);
    // Any test may depend on a file of another kind, such as a fixture or `package.json`.
    return !file.endsWith('.ts') || used.some(({ loadsMore }) => loadsMore);
  });
}
