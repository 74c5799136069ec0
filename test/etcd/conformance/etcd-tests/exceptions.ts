/** Which of etcd's own tests a node need not pass, and why. */

/** Tests of features outside the v3 API. They are not run. */
export const NOT_MEANT: readonly { readonly tests: RegExp; readonly reason: string }[] = [
  { tests: /^Test(CtlV2|V2|CtlV3Migrate)/, reason: 'the API before v3, and the way from there' },
  { tests: /^Test(Etcd|ReleaseUpgrade)/, reason: 'flags, files and releases of the program etcd' },
  { tests: /^Test(Grpcproxy|Gateway)/, reason: 'proxies that are a part of the program etcd' },
  { tests: /^TestV3Curl(_MaxStreams|CipherSuites)/, reason: 'flags of the program etcd' },
  // When it fails, one of its goroutines keeps running, and ends the next test.
  {
    tests: /^TestCtlV3Alarm$/,
    reason: 'fills a database of 52 KiB: the quota of the program etcd',
  },
  {
    tests: /^TestCtlV3MemberRemoveClientAutoTLS$/,
    reason: 'three nodes with self-signed certificates: peers use that port, too, and refuse them',
  },
  { tests: /^TestIssue6361$/, reason: 'restores a snapshot into a data directory of etcd' },
];

const JOINING = 'a node joins with a name and one address, which it announces itself';
const METRICS = 'metrics have names of their own';
const ROOT = 'the role root is always there, and adding it succeeds each time';
const FILE = 'etcdctl reads a snapshot as a database file of etcd';

/** Tests that are expected to fail. A test that passes must be removed from this list. */
export const EXCEPTIONS: Readonly<Record<string, string>> = {
  TestCtlV3GetFormat: 'compares the ids of cluster and member with those that etcd would have',
  TestCtlV3GetRevokedCRL: 'no flag names revoked certificates',
  TestCtlV3MemberAdd: JOINING,
  TestCtlV3MemberAddNoTLS: JOINING,
  TestCtlV3MemberAddClientTLS: JOINING,
  TestCtlV3MemberAddClientAutoTLS: JOINING,
  TestCtlV3MemberAddPeerTLS: JOINING,
  TestCtlV3MemberAddForLearner: JOINING,
  TestCtlV3MemberUpdate: JOINING,
  TestCtlV3MemberUpdateNoTLS: JOINING,
  TestCtlV3MemberUpdateClientTLS: JOINING,
  TestCtlV3MemberUpdateClientAutoTLS: JOINING,
  TestCtlV3MemberUpdatePeerTLS: JOINING,
  TestCtlV3AuthMemberAdd: JOINING,
  TestCtlV3AuthMemberUpdate: JOINING,
  TestV3MetricsSecure: METRICS,
  TestV3MetricsInsecure: METRICS,
  TestCtlV3Snapshot: FILE,
  TestCtlV3SnapshotStatusBeforeRestore: FILE,
  TestCtlV3AuthSnapshot: FILE,
  TestCtlV3AuthSnapshotJWT: FILE,
  TestCtlV3RoleAdd: ROOT,
  TestCtlV3RoleAddNoTLS: ROOT,
  TestCtlV3RoleAddClientTLS: ROOT,
  TestCtlV3RoleAddPeerTLS: ROOT,
};
