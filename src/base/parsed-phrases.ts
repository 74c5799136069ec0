/**
 * The phrases of statuses and log lines that the command line parses, each with its parser. Other
 * releases write and read the same phrases, so they never change. `legacy-error-fields.ts` has
 * those of errors.
 */

/** Names a member in the `missing` text of a status. */
export function memberAt(id: string, address: string | undefined): string {
  return `${id} at ${address}`;
}

/** Whether a text names the member at this address, with `memberAt` and more words after it. */
export function namesMemberAt(text: string, address: string): boolean {
  return text.includes(`${memberAt('', address)} `);
}

/** Names a peer in the log lines about the connection to it. */
export function peerAt(id: string, address: string): string {
  return `peer '${id}' at ${address}`;
}

/** Whether a log line says that nothing listens at the address of a peer, or that it hung up. */
export function isAboutClosedPeer(line: string): boolean {
  return /peer '[^']+' .*ECONN(?:REFUSED|RESET)/.test(line);
}
