/** The released versions, oldest first. */
import { gte } from 'semver';

/** The oldest release that shares a cluster with this one. */
const OLDEST_PEER = '0.8.0';

export interface Release {
  readonly version: string;
  /** The released commit. */
  readonly commit: string;
}

export const RELEASES: readonly Release[] = [
  { version: '0.1.0', commit: '2d612b2013e128276003ce37917bea608035865a' },
  { version: '0.2.0', commit: '8b17a302f93474fdfb88602d6b45b15399109710' },
  { version: '0.3.0', commit: '8631c67feaaa3a7955002e6a95a482a722353ac7' },
  { version: '0.4.0', commit: 'd8ca7629872f607456087f5dabd5f3cca793ec2b' },
  { version: '0.5.0', commit: '33291a90bb88bd89989dfab070fdc8fb35cef5f7' },
  { version: '0.6.0', commit: '9ccd4ff9fcdcdca3c6fbf6a21a20c95247a364a0' },
  { version: '0.7.0', commit: '19b17b3b4cc911876e1faa90ea4d3fee16acb0a5' },
  { version: '0.8.0', commit: '3a2acfd541c9253abc448e14e229649e687a3a5f' },
];

/** The releases from which a cluster is upgraded node by node. Only they are kept packed. */
export const ROLLING_RELEASES: readonly Release[] = RELEASES.filter(({ version }) =>
  gte(version, OLDEST_PEER),
);

/** Where a release is kept packed, for clones whose history does not reach back to it. */
export function packedFile({ version }: Release): string {
  return `test/upgrade/releases/holdfast-${version}.tgz`;
}
