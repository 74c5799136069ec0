/** Decides from its stored time which command runs a test file. */

/** `npm run check` runs the affected files that take at most this long. */
const CHECK_S = 1;
/** `npm test` runs the files that take at most this long. */
const TEST_S = 3;

/** Any edit can fail these. */
const CHECKS_REPOSITORY = /^test\/(tidy|spec|reference)\b/;
/** Any edit of a page can fail these. */
const CHECKS_MANUAL = /^test\/docs\/(manual|listings|readme)\.test/;
/** No quicker file notices a change to released rules, or a broken store. */
const CHECKS_DATA = /^test\/(replay\/replay|log-store\/short-conformance)\.test/;
/** At full length these bound how long a node is busy, so they run one at a time. */
const EXTREMES = new RegExp(
  '^test/(machine/extremes/(total|worst-cases)|' +
    'process/(connection-floods|connection-table|departures|large-ranges))\\.test',
);

/**
 * Returns the one stage of a file: `test`, `long` or `extremes`. A new file has no time yet, and
 * runs in `test`.
 */
export function stageOf(path, times) {
  if (EXTREMES.test(path)) return 'extremes';
  const isNeeded = [CHECKS_REPOSITORY, CHECKS_MANUAL, CHECKS_DATA].some((one) => one.test(path));
  return isNeeded || (times[path] ?? 0) <= TEST_S ? 'test' : 'long';
}

/** Whether `npm run check` runs a file that the `changed` files may affect. */
export function isChecked(path, times, changed) {
  if (changed.includes(path) || CHECKS_REPOSITORY.test(path)) return true;
  if (CHECKS_MANUAL.test(path)) return changed.some((file) => file.endsWith('.md'));
  return (times[path] ?? 0) <= CHECK_S;
}
