/**
 * Reloads a node's certificate when its files change. The files are polled, not watched: that works
 * on every file system, for replaced files, and for links such as `..data` in a Kubernetes secret.
 */
import { messageOf } from '../../base/index.ts';
import type { CertificateTexts, HoldfastNode } from '../../index.ts';
import type { PemTexts } from '../../protocol/index.ts';
import { readTlsFiles, withFileNames, type TlsFlags } from './tls-files.ts';

const CHECK_INTERVAL_MS = 5_000;

export type RenewedNode = Pick<HoldfastNode, 'certificateExpiresAt' | 'renewCertificates' | 'log'>;

/**
 * Polls the PEM files until the process ends. `present` holds their contents at the node's start.
 */
export function watchCertificates(node: RenewedNode, files: TlsFlags, present: PemTexts): void {
  const watch = new CertificateFiles(node, files, present);
  // Schedule each poll after the previous one has finished, since a network drive may be slow.
  const plan = (): void => {
    setTimeout(() => void watch.check().finally(plan), CHECK_INTERVAL_MS).unref();
  };
  plan();
}

export class CertificateFiles {
  readonly #node: RenewedNode;
  readonly #files: TlsFlags;
  #present: PemTexts;
  /** The error message of the last poll; '' if it succeeded. */
  #fault = '';
  #reported = '';

  constructor(node: RenewedNode, files: TlsFlags, present: PemTexts) {
    this.#node = node;
    this.#files = files;
    this.#present = present;
  }

  /** Reads the files, and passes any change to the node. */
  async check(): Promise<void> {
    try {
      const texts = await readTlsFiles(this.#files);
      if (texts !== undefined && !this.#isPresent(texts)) this.#renew(texts);
      this.#fault = '';
      this.#reported = '';
    } catch (error) {
      this.#failed(withFileNames(messageOf(error), this.#files));
    }
  }

  #isPresent({ ca, cert, key }: PemTexts): boolean {
    const present = this.#present;
    return ca === present.ca && cert === present.cert && key === present.key;
  }

  #renew(texts: PemTexts): void {
    this.#node.renewCertificates(texts as CertificateTexts);
    this.#present = texts;
    this.#node.log('info', `new connections use the new certificate, valid ${this.#end()}`);
  }

  /**
   * Logs an error once, when two polls in a row have failed with it. A single failure is normal,
   * since certificate and key are rarely replaced at the same moment.
   */
  #failed(fault: string): void {
    if (fault === this.#fault && fault !== this.#reported) {
      this.#reported = fault;
      const kept = `the current certificate stays in use, valid ${this.#end()}`;
      this.#node.log('error', `${fault}; ${kept}. Correct the files: the node reloads them itself`);
    }
    this.#fault = fault;
  }

  #end(): string {
    const end = this.#node.certificateExpiresAt;
    return end === undefined ? 'for ever' : `until ${new Date(end).toISOString()}`;
  }
}
