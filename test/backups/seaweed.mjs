/** Installs SeaweedFS from conda-forge, and runs it on loopback with the bucket `bucket`. */
import { execFileSync, spawn } from 'node:child_process';
import { existsSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { S3 } from '@aws-sdk/client-s3';
import { useLocalS3 } from '../../dist/test/support/aws-variables.js';
import { freePorts } from '../../dist/test/support/ports.js';
import { until } from '../../dist/test/support/until.js';

const PACKAGE = 'seaweedfs=4.18';

function install() {
  const cache = process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache');
  const prefix = join(cache, 'holdfast', PACKAGE.replace('=', '-'));
  const weed = join(prefix, 'bin/weed');
  const options = ['create', '-q', '-y', '-p', prefix, '-c', 'conda-forge', PACKAGE];
  if (!existsSync(weed)) execFileSync('micromamba', options, { stdio: 'inherit' });
  return weed;
}

function identity(name, ...actions) {
  return { name, actions, credentials: [{ accessKey: name, secretKey: `${name}-secret` }] };
}

/** Sets the variables of AWS, and resolves to an admin's client. The guard ends the server. */
export async function startSeaweed(directory, guard) {
  const [weed, ports] = [install(), await freePorts(8)];
  // An admin's write would create a missing bucket.
  const identities = [identity('admin', 'Admin'), identity('shop', 'Read', 'Write', 'List')];
  writeFileSync(join(directory, 's3.json'), JSON.stringify({ identities }));
  const flags = [
    '-ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -dir=. -volume.max=100',
    '-master.volumeSizeLimitMB=256 -s3 -s3.config=s3.json -s3.port.iceberg=0',
    '-filer.localSocket=filer.sock -s3.localSocket=s3.sock',
    ...['s3', 'master', 'volume', 'filer'].map(
      (name, i) => `-${name}.port=${ports[i]} -${name}.port.grpc=${ports[4 + i]}`,
    ),
  ].flatMap((line) => line.split(' '));
  const log = join(directory, 'weed.log');
  const stdio = ['ignore', 'ignore', openSync(log, 'w')];
  const env = { HOME: directory, AWS_EC2_METADATA_DISABLED: 'true' };
  guard.begun(spawn(weed, ['server', ...flags], { cwd: directory, env, stdio }).pid);
  useLocalS3(ports[0]);
  const credentials = { accessKeyId: 'admin', secretAccessKey: 'admin-secret' };
  const admin = new S3({ region: 'us-east-1', credentials });
  await until(
    () => `SeaweedFS stores a file:\n${readFileSync(log, 'utf8').slice(-3_000)}`,
    () => admin.putObject({ Bucket: 'bucket', Key: 'up', Body: 'up' }).catch(() => false),
    { withinMs: 90_000, everyMs: 200 },
  );
  return admin;
}
