/** Backups under a prefix of a bucket. The client retries 500 and 503 by itself, with backoff. */
import { createHash, getFips } from 'node:crypto';
import { addAbortSignal, type Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CompletedPart, S3Client } from '@aws-sdk/client-s3';
import type { BackupStorage, StoredFile } from '../../src/backups/index.ts';
import { HoldfastError, MIB } from '../../src/base/index.ts';
import { defaultClient, explain, lacksConditions, putIfAbsent, type Sdk } from './client.ts';

/** The smallest part that S3 takes. All but the last have this size, which R2 requires. */
const PART_BYTES = 5 * MIB;
const [CREATE_ATTEMPTS, CONFLICT_PAUSE_MS, CLEAN_UP_MS] = [4, 100, 2_000];
const LOOKALIKES_MS = 5_000;

export class S3Storage implements BackupStorage {
  readonly address: string;
  /** Whether `address` alone opens the same storage, as in a service's Worker. */
  readonly equalsAddress: boolean;
  readonly #sdk: Sdk;
  readonly #client: S3Client;
  readonly #folder: { readonly Bucket: string; readonly Prefix: string };

  constructor(sdk: Sdk, address: string, client?: S3Client) {
    const [, Bucket, path] = /^s3:\/\/([\w.-]+)(?:\/+([^?]*?))?\/*$/.exec(address) ?? [];
    if (Bucket === undefined) {
      const rule = 'an address must be s3://bucket/prefix: set AWS_ENDPOINT_URL for another host';
      throw new HoldfastError('invalid-argument', rule);
    }
    this.address = `s3://${Bucket}${path ? `/${path}` : ''}`;
    this.#folder = { Bucket, Prefix: path ? `${path}/` : '' };
    this.equalsAddress = client === undefined;
    this.#sdk = sdk;
    this.#client = client ?? defaultClient(sdk);
  }

  /** Returns a storage within this one, whose files this one does not list. */
  folder(name: string): S3Storage {
    return new S3Storage(this.#sdk, `${this.address}/${name}`, this.#client);
  }

  /** Resolves to the storages in this bucket whose prefix differs from the own in one folder. */
  async lookalikes(isAlike: (one: string, other: string) => boolean): Promise<BackupStorage[]> {
    const { Bucket, Prefix } = this.#folder;
    const folders = Prefix.split('/').slice(0, -1);
    const found = folders.map(async (own, depth) => {
      const names = await this.#foldersIn([...folders.slice(0, depth), ''].join('/'));
      const paths = names.flatMap((name) =>
        isAlike(name, own) ? [folders.with(depth, name)] : [],
      );
      return paths.map((path) => `s3://${Bucket}/${path.join('/')}`);
    });
    const addresses = (await Promise.all(found)).flat();
    return addresses.map((address) => new S3Storage(this.#sdk, address, this.#client));
  }

  /** Resolves to the first thousand, or to none if the credentials do not cover that prefix. */
  async #foldersIn(parent: string): Promise<string[]> {
    const input = { Bucket: this.#folder.Bucket, Prefix: parent, Delimiter: '/' };
    const list = new this.#sdk.ListObjectsV2Command(input);
    const abortSignal = AbortSignal.timeout(LOOKALIKES_MS);
    const page = await this.#client.send(list, { abortSignal }).catch(() => undefined);
    return (page?.CommonPrefixes ?? []).map(({ Prefix = '' }) => Prefix.slice(parent.length, -1));
  }

  async list(abortSignal: AbortSignal): Promise<StoredFile[]> {
    const files: StoredFile[] = [];
    for (let ContinuationToken: string | undefined; ;) {
      const input = { ...this.#folder, Delimiter: '/', ContinuationToken };
      const list = new this.#sdk.ListObjectsV2Command(input);
      const page = await this.#client.send(list, { abortSignal }).catch(explain);
      for (const { Key = '', Size: bytes = 0 } of page.Contents ?? []) {
        const name = Key.slice(input.Prefix.length);
        if (/^[^/]+$/.test(name)) files.push({ name, bytes });
      }
      // Any other response would hide backups, and a cluster would begin without them.
      if (page.IsTruncated === false) return files;
      ContinuationToken = page.NextContinuationToken;
      if (!ContinuationToken) throw new Error('the list is incomplete: check AWS_ENDPOINT_URL');
    }
  }

  async *read(name: string, abortSignal: AbortSignal): AsyncGenerator<Uint8Array> {
    const get = new this.#sdk.GetObjectCommand(this.#object(name));
    const { Body } = await this.#client.send(get, { abortSignal }).catch(explain);
    try {
      // Node.js fails a body that ends before its announced length.
      yield* addAbortSignal(abortSignal, Body as Readable);
    } catch (cause) {
      throw new HoldfastError('connection-lost', `the transfer of ${name} ended early`, { cause });
    }
  }

  async write(name: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void> {
    const [sdk, client, options] = [this.#sdk, this.#client, { abortSignal: signal }];
    const upload = { ...this.#object(name), UploadId: undefined as string | undefined };
    const Parts: CompletedPart[] = [];
    const sendPart = async (Body: Uint8Array): Promise<void> => {
      const begin = new sdk.CreateMultipartUploadCommand(this.#object(name));
      upload.UploadId ??= (await client.send(begin, options)).UploadId;
      const PartNumber = Parts.length + 1;
      const part = new sdk.UploadPartCommand({ ...upload, PartNumber, ...content(Body) });
      Parts.push({ PartNumber, ETag: (await client.send(part, options)).ETag });
    };
    try {
      const Body = await inParts(chunks, sendPart);
      if (Parts.length === 0) {
        const put = new sdk.PutObjectCommand({ ...this.#object(name), ...content(Body) });
        await client.send(put, options);
        return;
      }
      await sendPart(Body);
      const whole = { ...upload, MultipartUpload: { Parts } };
      await client.send(new sdk.CompleteMultipartUploadCommand(whole), options);
    } catch (error) {
      const abort = new sdk.AbortMultipartUploadCommand(upload);
      const abortSignal = AbortSignal.timeout(CLEAN_UP_MS);
      if (upload.UploadId) await client.send(abort, { abortSignal }).catch(() => undefined);
      explain(error as Error);
    }
  }

  async create(name: string, Body: Uint8Array, abortSignal: AbortSignal): Promise<boolean> {
    const input = { ...this.#object(name), ...content(Body) };
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#client.send(putIfAbsent(this.#sdk, input), { abortSignal });
        return true;
      } catch (error) {
        const status: unknown = Object(error).$metadata?.httpStatusCode;
        if (status === 412) return false;
        if (status === 501 || (error as Error).name === 'NotImplemented')
          lacksConditions(error as Error);
        // Some services deny a write to a missing bucket, and only a list gives that reason.
        if (status === 403) await this.list(abortSignal);
        // 409 reports a concurrent request, which may have failed too.
        if (status !== 409 || attempt === CREATE_ATTEMPTS) explain(error as Error);
      }
      await sleep(Math.random() * attempt * CONFLICT_PAUSE_MS, undefined, { signal: abortSignal });
    }
  }

  async delete(name: string, abortSignal: AbortSignal): Promise<void> {
    const command = new this.#sdk.DeleteObjectCommand(this.#object(name));
    await this.#client.send(command, { abortSignal }).catch(explain);
  }

  #object(name: string): { Bucket: string; Key: string } {
    return { Bucket: this.#folder.Bucket, Key: this.#folder.Prefix + name };
  }
}

/** A bucket with Object Lock rejects an upload without a checksum. FIPS mode has no MD5. */
function content(Body: Uint8Array): { Body: Uint8Array; ContentMD5?: string } {
  if (getFips() === 1) return { Body };
  return { Body, ContentMD5: createHash('md5').update(Body).digest('base64') };
}

/** Sends all parts but the last, one at a time, and resolves to the last. */
async function inParts(
  chunks: AsyncIterable<Uint8Array>,
  send: (part: Uint8Array) => Promise<void>,
): Promise<Uint8Array> {
  let [held, bytes]: [Uint8Array[], number] = [[], 0];
  for await (const chunk of chunks) {
    held.push(chunk);
    for (bytes += chunk.length; bytes > PART_BYTES; bytes -= PART_BYTES) {
      await send(Buffer.concat(held, PART_BYTES));
      held = [chunk.subarray(PART_BYTES - bytes)];
    }
  }
  return Buffer.concat(held);
}
