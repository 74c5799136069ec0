/** Builds programs in Go with the packages that Debian has of etcd. */
import { run } from './suite.ts';

export const GO_PACKAGES: readonly string[] = ['golang-go', 'golang-etcd-server-dev'];
const SOURCES = '/usr/share/gocode';
/** Of etcd's packages. */
export const ETCD_SOURCES: string = `${SOURCES}/src/go.etcd.io/etcd`;

/**
 * For a program that runs for a short time, optimising its code takes longer than it saves. Go's
 * own library is there in compiled form, if it is wanted as it is.
 */
const SOON = ['-gcflags=all=-N -l', '-gcflags=std=', '-ldflags=-s -w'];

/**
 * @param what a subcommand of `go` with its options, and what to build
 * @param aim whether the program has to be there soon, or has to be fast
 */
export async function buildGo(
  cwd: string,
  [subcommand = '', ...what]: readonly string[],
  aim: 'soon' | 'fast' = 'soon',
): Promise<void> {
  const env = { ...process.env, GO111MODULE: 'off', GOPATH: SOURCES };
  await run('go', [subcommand, ...(aim === 'soon' ? SOON : []), ...what], { cwd, env });
}
