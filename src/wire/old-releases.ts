/** The releases that are too old for a connection with this one, and their rejection. */

const OLDEST_RELEASE = '0.8.0';

/** Whether a release is older than `OLDEST_RELEASE`. */
export function isTooOld(release: string): boolean {
  return /^0\.[0-7]\./.test(release);
}

/**
 * Returns the rejection of a node or client that is too old. Both sides show its reason.
 * @param who names the node or client
 * @param release its release, if the connection shows that
 */
export function tooOld(
  who: string,
  release: string = `before ${OLDEST_RELEASE}`,
): { readonly code: 'wrong-version'; readonly reason: string } {
  const reason =
    `${who} runs Holdfast ${release}, which is too old for the other side: upgrade nodes and ` +
    `clients to ${OLDEST_RELEASE} first, or stop all nodes and upgrade them together`;
  return { code: 'wrong-version', reason };
}
