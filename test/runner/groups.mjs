/** Divides test files among processes by their times. */

/** A process first spends about 3 s on loading and optimizing code, so quick files share one. */
const MIN_GROUP_S = 10;

const sum = (files) => files.reduce((total, { seconds }) => total + seconds, 0);
const areaOf = ({ path }) => path.split('/')[1];

/** Splits files into groups of about equal times, which are at most about `groupSeconds`. */
function split(files, groupSeconds) {
  const count = Math.min(files.length, Math.ceil(sum(files) / groupSeconds) || 1);
  const groups = Array.from({ length: count }, () => []);
  for (const file of files.toSorted((one, other) => other.seconds - one.seconds)) {
    groups.reduce((best, group) => (sum(group) < sum(best) ? group : best)).push(file);
  }
  return groups;
}

/**
 * Returns the paths for each process, in the order in which the processes start: the longest first.
 * Files of one area stay together, since they load the same code. Small areas share processes.
 *
 * @param files each with its `path`, its `seconds`, and whether it `isIsolated` in its own process
 * @param parts a group takes at most about the whole time divided by this number
 */
export function groupsOf(files, parts) {
  const groupSeconds = Math.max(sum(files) / parts, MIN_GROUP_S);
  const sharing = files.filter(({ isIsolated }) => !isIsolated);
  const areas = [...new Set(sharing.map(areaOf))].map((area) =>
    sharing.filter((file) => areaOf(file) === area),
  );
  const isLarge = (area) => sum(area) >= groupSeconds / 5;
  const shared = [...areas.filter(isLarge), areas.filter((area) => !isLarge(area)).flat()];
  return [
    ...files.filter(({ isIsolated }) => isIsolated).map((file) => [file]),
    ...shared.flatMap((some) => split(some, groupSeconds)),
  ]
    .toSorted((one, other) => sum(other) - sum(one))
    .map((group) => group.map(({ path }) => path).toSorted());
}
