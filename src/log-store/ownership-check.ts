/**
 * An optional part of `LogStore`, `LogBackend`, `BlockMedium` and `ByteStore`, for storage that a
 * process can lose while it has it open.
 */
export interface OwnershipCheck {
  /**
   * Returns an error if another process has taken the storage over, or if its files are gone.
   * Returns undefined while this process owns it. `DirectoryLock.lost` gives such a result.
   *
   * It is called often: on a `BlockMedium` before each commit, and again before the commit is
   * acknowledged. A node that has lost its store stops.
   */
  ownershipLost?(): Error | undefined;
}
