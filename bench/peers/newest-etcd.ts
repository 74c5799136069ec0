/**
 * Finds the newest etcd that can be installed, and installs it without changing the system. This
 * file is a TypeScript project of its own, so that tests which the benchmark imports can use it.
 */
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';

export interface InstalledEtcd {
  /** The folder of `etcd`, `etcdctl` and, from version 3.5 on, `etcdutl`. */
  readonly folder: string;
  /** For example `3.5.30`. */
  readonly version: string;
}

/** Debian's releases, the newest first. */
const SUITES = ['testing', 'stable'];
const PACKAGES = ['etcd-server', 'etcd-client'];
const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';
/** After this time, apt is asked again whether a release has a newer version. */
const RECHECK_MS = 7 * 24 * 3_600_000;
const PROGRAM_TIMEOUT_MS = 180_000;

/**
 * Returns the etcd of Debian's testing release, or else of its stable release. The etcd on the
 * PATH is taken if it is newer, or if neither can be installed. Each fallback is reported to `log`.
 *
 * @throws Error if there is no etcd that runs
 */
export function newestEtcd(log: (line: string) => void = console.log): InstalledEtcd {
  const local = etcdOnPath();
  for (const suite of SUITES) {
    try {
      const packaged = etcdOfSuite(suite, log);
      return local !== undefined && isNewer(local, packaged) ? local : packaged;
    } catch (error) {
      log(`The etcd of Debian ${suite} cannot be installed: ${reasonOf(error)}`);
    }
  }
  if (local === undefined) {
    throw new Error(
      "There is no etcd: apt could not get Debian's, and none is on the PATH. Unpack a release " +
        'of etcd, and add its folder to the PATH.',
    );
  }
  log(`Using etcd ${local.version} from the PATH, which may not be the newest.`);
  return local;
}

/** @throws Error if the program does not run, or is not etcd */
export function versionOfEtcd(program: string): string {
  const version = /^etcd Version: (\S+)/.exec(run(program, ['--version']))?.[1];
  if (version === undefined) throw new Error(`${program} does not print a version of etcd`);
  return version;
}

/** @throws Error if `etcd` or `etcdctl` in the folder does not run */
export function etcdIn(folder: string): InstalledEtcd {
  run(join(folder, 'etcdctl'), ['--help']);
  return { folder, version: versionOfEtcd(join(folder, 'etcd')) };
}

function etcdOnPath(): InstalledEtcd | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  const folder = folders.find((one) => existsSync(join(one, 'etcd')));
  try {
    return folder === undefined ? undefined : etcdIn(folder);
  } catch {
    return undefined;
  }
}

function isNewer(one: InstalledEtcd, other: InstalledEtcd): boolean {
  return one.version.localeCompare(other.version, 'en', { numeric: true }) > 0;
}

/** Each version has its own folder in the cache, so an update never disturbs a running etcd. */
function etcdOfSuite(suite: string, log: (line: string) => void): InstalledEtcd {
  const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'holdfast');
  const folderOf = (version: string): string => join(cache, `etcd-${version}`);
  const record = join(cache, `etcd-of-debian-${suite}`);
  const known = existsSync(record) ? folderOf(readFileSync(record, 'utf8')) : undefined;
  const cached = known !== undefined && existsSync(known) ? etcdIn(known) : undefined;
  if (cached !== undefined && Date.now() - statSync(record).mtimeMs < RECHECK_MS) return cached;
  log(`installing the etcd of Debian ${suite} into ${cache}`);
  mkdirSync(cache, { recursive: true });
  const staging = mkdtempSync(join(cache, 'apt-'));
  try {
    const { folder, version } = etcdIn(unpack(suite, staging));
    if (!existsSync(folderOf(version))) renameSync(folder, folderOf(version));
    writeFileSync(record, version);
    return { folder: folderOf(version), version };
  } catch (error) {
    if (cached === undefined) throw error;
    log(`Using etcd ${cached.version} from the cache. The update failed: ${reasonOf(error)}`);
    return cached;
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
}

/**
 * Downloads and unpacks the packages, and returns the folder of their programs. apt checks the
 * signatures as usual, but keeps its sources, lists and caches in `staging`.
 */
function unpack(suite: string, staging: string): string {
  const at = (name: string): string => join(staging, name);
  for (const name of ['lists/partial', 'cache', 'empty']) mkdirSync(at(name), { recursive: true });
  writeFileSync(at('sources.list'), `deb [signed-by=${KEYRING}] ${debianMirror()} ${suite} main\n`);
  writeFileSync(at('status'), '');
  // The system's hooks would clean its package cache and notify its services after an update.
  const hooks = ['Pre-Invoke', 'Post-Invoke', 'Post-Invoke-Success', 'Post-Invoke-Stats'];
  writeFileSync(at('apt.conf'), hooks.map((hook) => `#clear APT::Update::${hook};\n`).join(''));
  const settings = Object.entries({
    'Dir::Etc::SourceList': at('sources.list'),
    'Dir::Etc::SourceParts': at('empty'),
    'Dir::Etc::PreferencesParts': at('empty'),
    'Dir::State::Lists': at('lists'),
    'Dir::State::Status': at('status'),
    'Dir::Cache': at('cache'),
    'Acquire::Languages': 'none',
    'APT::Update::Error-Mode': 'any',
  }).map(([name, value]) => `-o${name}=${value}`);
  const apt = ['-qq', '-c', at('apt.conf'), ...settings];
  run('apt-get', [...apt, 'update'], staging);
  run('apt-get', [...apt, 'download', ...PACKAGES], staging);
  for (const file of readdirSync(staging).filter((name) => name.endsWith('.deb'))) {
    run('dpkg-deb', ['--extract', at(file), at('root')]);
  }
  return at('root/usr/bin');
}

/** Returns the mirror from which this machine gets its own release of Debian. */
function debianMirror(): string {
  const format = ['--format', '$(RELEASE) $(REPO_URI)'];
  const sources = run('apt-get', ['indextargets', '--no-release-info', ...format]).split('\n');
  const codename = /^VERSION_CODENAME=(\w+)/m.exec(readFileSync('/etc/os-release', 'utf8'))?.[1];
  const releases = [codename, ...SUITES, 'unstable', 'sid'];
  const source = sources.map((line) => line.split(' ')).find(([name]) => releases.includes(name));
  if (source?.[1] === undefined) throw new Error("apt's sources name no mirror of Debian");
  return source[1];
}

function run(program: string, options: readonly string[], cwd?: string): string {
  return execFileSync(program, options, {
    cwd,
    encoding: 'utf8',
    stdio: 'pipe',
    timeout: PROGRAM_TIMEOUT_MS,
  });
}

/** Returns the last line of the message, where a failed program has its own error. */
function reasonOf(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  return message.trim().split('\n').at(-1) ?? message;
}
