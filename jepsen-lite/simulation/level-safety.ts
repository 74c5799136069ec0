/** Checks that the cluster's level rises only after every member supports the new level. */
import { FIRST_LEVEL } from '../../src/base/index.ts';
import { levelOf, type Membership } from '../../src/raft/index.ts';
import type { Sometimes } from './sometimes.ts';
import type { Violations } from './violations.ts';

export class LevelSafety {
  readonly #violations: Violations;
  readonly #sometimes: Sometimes;
  /** The highest cluster level that any node has written, or is writing, to its disk. */
  highest: number = FIRST_LEVEL;
  /** Log index at which the level last rose; 0 if the cluster began at this level. */
  #roseAt = 0;

  constructor(violations: Violations, sometimes: Sometimes) {
    this.#violations = violations;
    this.#sometimes = sometimes;
  }

  /**
   * Checks a membership that a node writes.
   * @param newestOf the highest level that a node supports
   */
  written(node: string, membership: Membership, newestOf: (id: string) => number): void {
    const level = levelOf(membership);
    this.highest = Math.max(this.highest, level);
    const older = [node, ...Object.keys(membership.members)].find((id) => newestOf(id) < level);
    if (older === undefined) return;
    const text = `${node} has the cluster at level ${level}, which ${older} does not know`;
    this.#violations.report('level-known', text, [node, older]);
  }

  /** Called when the first node learns that the level rises at this log index. */
  rose(index: number, meanwhile: { readonly hasLocks: boolean; readonly hasCuts: boolean }): void {
    if (index === 0) return;
    this.#roseAt = index;
    this.#sometimes.met('levelRaised');
    if (meanwhile.hasLocks) this.#sometimes.met('levelRaisedOverLocks');
    if (meanwhile.hasCuts) this.#sometimes.met('levelRaisedInPartition');
  }

  /**
   * Counts a snapshot installed on a running node whose `applied` index precedes the last rise of
   * the cluster level.
   */
  installed(applied: number, snapshot: number): void {
    if (applied >= this.#roseAt) return;
    this.#sometimes.met(snapshot < this.#roseAt ? 'snapshotBeforeLevel' : 'snapshotAfterLevel');
  }

  /** Checks that a node's state has the level that an applied command requires. */
  applied(node: string, index: number, needed: number, level: number): void {
    if (needed <= level) return;
    const text = `entry ${index} takes level ${needed}, and stands in the log at level ${level}`;
    this.#violations.report('level-command', text, [node]);
  }
}
