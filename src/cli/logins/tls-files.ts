/** Reads the files of `--tls-ca`, `--tls-cert` and `--tls-key`, and names them in messages. */
import { readFile } from 'node:fs/promises';
import { HoldfastError, messageOf } from '../../base/index.ts';
import type { PemTexts } from '../../protocol/index.ts';
import type { ConfigValues } from '../../settings/schema.ts';
import { usageError } from '../exit.ts';

/** The options `--tls-ca`, `--tls-cert` and `--tls-key` of every command: names of PEM files. */
export interface TlsFlags {
  readonly tlsCa?: string | undefined;
  readonly tlsCert?: string | undefined;
  readonly tlsKey?: string | undefined;
}

/** Returns the paths of the PEM files in the settings `tls-ca`, `tls-cert` and `tls-key`. */
export function tlsFiles(values: ConfigValues): TlsFlags {
  return { tlsCa: values['tls-ca'], tlsCert: values['tls-cert'], tlsKey: values['tls-key'] };
}

function filesOf({ tlsCa, tlsCert, tlsKey }: TlsFlags): (readonly [string, string])[] {
  const all = Object.entries({ ca: tlsCa, cert: tlsCert, key: tlsKey });
  return all.flatMap(([name, file]) => (file === undefined ? [] : [[name, file] as const]));
}

/** Reads the files that the TLS options name; undefined when no option is given. */
export async function readTlsFiles(flags: TlsFlags): Promise<PemTexts | undefined> {
  if (filesOf(flags).length === 0) return undefined;
  if ((flags.tlsCert === undefined) !== (flags.tlsKey === undefined)) {
    throw usageError(
      '--tls-cert and --tls-key must be given together: a certificate and its private key',
    );
  }
  const { pemText } = await import('./credentials.ts');
  const texts: Record<string, string> = {};
  for (const [name, file] of filesOf(flags)) {
    const bytes = await readFile(file).catch((error: unknown) => {
      // Such a name is a secret, and the system's error would repeat it.
      if (file.includes('-----BEGIN'))
        throw usageError(`--tls-${name} takes a file path, not PEM text`);
      throw usageError(`cannot read the PEM file '${file}': ${messageOf(error)}`);
    });
    texts[name] = pemText(bytes);
  }
  return texts;
}

/** Adds the file's name to the first mention of `tls.ca`, `tls.cert` and `tls.key`. */
export function withFileNames(message: string, flags: TlsFlags): string {
  const files = new Map(filesOf(flags));
  return message.replaceAll(/(?<=^|\s)tls\.(ca|cert|key)\b/g, (option, name: string) => {
    const file = files.get(name);
    return files.delete(name) ? `${option} ('${file}')` : option;
  });
}

/** Returns `error` with the names of the files that it is about. */
export function errorWithFileNames(error: unknown, flags: TlsFlags): unknown {
  if (!(error instanceof HoldfastError)) return error;
  const message = withFileNames(error.message, flags);
  return message === error.message ? error : new HoldfastError(error.code, message);
}
