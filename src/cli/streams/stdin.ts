/** Everything on stdin, until its end. */
export async function readStdin(): Promise<Buffer> {
  return Buffer.concat(await Array.fromAsync(process.stdin));
}
