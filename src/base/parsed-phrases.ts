/**
 * The phrases of statuses and log lines that the command line parses, each with its parser. Other
 * releases write and read the same phrases, so they never change. `legacy-error-fields.ts` has
 * those of errors.
 */

/** Formats a member for `NodeStatus.missing`, the text that lists unresponsive members. */
export function memberAt(id: string, address: string | undefined): string {
  return `${id} at ${address}`;
}

/** Whether a text contains the phrase of `memberAt` for this address, followed by a space. */
export function namesMemberAt(text: string, address: string): boolean {
  return text.includes(`${memberAt('', address)} `);
}

/** Names a peer in the log lines about the connection to it. */
export function peerAt(id: string, address: string): string {
  return `peer '${id}' at ${address}`;
}

/** Whether a log line reports `ECONNREFUSED` or `ECONNRESET` for the connection to a peer. */
export function isAboutClosedPeer(line: string): boolean {
  return /peer '[^']+' .*ECONN(?:REFUSED|RESET)/.test(line);
}

/** Says how many voters a stopping node leaves behind. */
export function votersRemain(count: number, all: number): string {
  return `${count} of ${all} voters remain`;
}

/** Whether a log line is about the connection to a peer, or about the quorum after a stop. */
export function isAboutStoppedPeers(line: string): boolean {
  return /peer '[^']+' at |\d+ of \d+ voters remain/.test(line);
}
