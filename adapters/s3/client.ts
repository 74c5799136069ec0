/** Loads and configures Amazon's client, and explains its errors. */
import type * as sdk from '@aws-sdk/client-s3';
import { HoldfastError, messageOf } from '../../src/base/index.ts';

export type Sdk = typeof sdk;

const KEYS = 'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY';
const POLICY = 'the policy in docs/reference/backup-storage.md';
/** By the name of the error. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/^CredentialsProvider/, `there are no credentials: set ${KEYS}, or give this process a role`],
  [/^InvalidAccessKey|^Signature|Token$/, `the credentials are wrong or expired: check ${KEYS}`],
  [/^AccessDenied/, `access is denied: check the credentials, and give them ${POLICY}`],
  [/^NoSuchBucket/, 'the bucket does not exist: create it, or correct the address'],
  [/Redirect|Region|Location|HeaderMalformed/, "the region is wrong: set the bucket's AWS_REGION"],
];

/** Bundlers do not follow this import, so a program without the client still builds. */
export async function loadSdk(name = '@aws-sdk/client-s3'): Promise<Sdk> {
  try {
    return await import(/* webpackIgnore: true */ /* @vite-ignore */ name);
  } catch (cause) {
    const reason: string = Object(cause).code ?? messageOf(cause);
    const text =
      `s3:// needs Amazon's client: run \`npm install ${name}\`. A bundled program also passes ` +
      `s3Storage(address) of 'holdfast/adapters/s3' as \`backups\`, if HOLDFAST_BACKUPS has an ` +
      `address: see docs/reference/backup-storage.md (${reason})`;
    throw new HoldfastError('wrong-driver', text, { cause });
  }
}

export function defaultClient({ S3Client }: Sdk): sdk.S3Client {
  const { AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, AWS_REGION, AWS_DEFAULT_REGION } = process.env;
  const endpoint = AWS_ENDPOINT_URL_S3 || AWS_ENDPOINT_URL;
  const hasEndpoint = Boolean(endpoint);
  const ignoresEndpoint = process.env['AWS_IGNORE_CONFIGURED_ENDPOINT_URLS'] === 'true';
  const hasBucketInHost = process.env['AWS_S3_FORCE_PATH_STYLE']?.trim().toLowerCase() === 'false';
  const usual = 'us-east-1';
  let found: Promise<string> | undefined;
  const ofProfile = () => (found ??= new S3Client({}).config.region().catch(() => usual));
  return new S3Client({
    // Older clients do not read these variables, and would send the backups to Amazon.
    ...(endpoint && !ignoresEndpoint && { endpoint }),
    region: AWS_REGION || AWS_DEFAULT_REGION || (hasEndpoint ? usual : ofProfile),
    followRegionRedirects: true,
    forcePathStyle: hasEndpoint && !hasBucketInHost,
    // Other services reject Amazon's newer checksums, so uploads carry `Content-MD5` instead.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
  });
}

/** Sets the header itself, since clients before 3.635 silently drop the field `IfNoneMatch`. */
export function putIfAbsent(
  { PutObjectCommand }: Sdk,
  input: sdk.PutObjectCommandInput,
): sdk.PutObjectCommand {
  const command = new PutObjectCommand(input);
  command.middlewareStack.add(
    (next) => (call) => {
      (call.request as { headers: Record<string, string> }).headers['if-none-match'] = '*';
      return next(call);
    },
    // The request is signed in a later step.
    { step: 'build' },
  );
  return command;
}

/** Throws the error for a provider that has rejected `If-None-Match`. No retry can succeed. */
export function lacksConditions(cause: Error): never {
  const text =
    'this provider has no conditional writes (If-None-Match), which keep two clusters from ' +
    'using the same backups: choose a provider from docs/reference/backup-storage.md, or a ' +
    `directory (${cause.name}: ${cause.message})`;
  throw new HoldfastError('invalid-argument', text, { cause });
}

/** Throws the error, with a remedy if it has one. */
export function explain(cause: Error): never {
  const remedy = REMEDIES.find(([names]) => names.test(cause.name))?.[1];
  if (remedy === undefined) throw cause;
  const text = `${remedy} (${cause.name}: ${cause.message})`;
  throw new HoldfastError('configuration-mismatch', text, { cause });
}
