/** Builds programs in Go with the packages that Debian has of etcd. */
import { run } from './suite.ts';

export const GO_PACKAGES: readonly string[] = ['golang-go', 'golang-etcd-server-dev'];
const SOURCES = '/usr/share/gocode';
/** The sources of etcd's packages. */
export const ETCD_SOURCES: string = `${SOURCES}/src/go.etcd.io/etcd`;

/**
 * For a short-lived program, optimising takes longer than it saves. Go's standard library is
 * precompiled, and is reused only with its default flags.
 */
const SOON = ['-gcflags=all=-N -l', '-gcflags=std=', '-ldflags=-s -w'];

/**
 * @param what a subcommand of `go` with its options, and what to build
 * @param aim whether to optimise for build time or for run time
 */
export async function buildGo(
  cwd: string,
  [subcommand = '', ...what]: readonly string[],
  aim: 'soon' | 'fast' = 'soon',
): Promise<void> {
  const env = { ...process.env, GO111MODULE: 'off', GOPATH: SOURCES };
  await run('go', [subcommand, ...(aim === 'soon' ? SOON : []), ...what], { cwd, env });
}
