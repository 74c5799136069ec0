/**
 * Detects that the process has no file descriptors left. Node.js then accepts new connections and
 * closes them at once, without any event, so clients are dropped and the node does not notice.
 */
import { closeSync, openSync } from 'node:fs';
import { lacksDescriptors } from '../../base/index.ts';
import { descriptorLimit } from '../../connections/index.ts';
import type { TransportEnvironment } from '../environment.ts';
import { untilCheck } from './check-time.ts';

const CHECK_INTERVAL_MS = 1_000;
/** While no descriptor is free, the warning is repeated after this many checks. */
const REPEAT_AFTER_CHECKS = 60;

export class DescriptorWatch {
  readonly #environment: TransportEnvironment;
  readonly #notice: (line: string) => void;
  readonly #limit: string;
  /** How many consecutive checks found no free descriptor. */
  #lackingFor = 0;
  #cancelTimer: () => void = () => undefined;

  constructor(environment: TransportEnvironment, notice: (line: string) => void) {
    this.#environment = environment;
    this.#notice = notice;
    // Read the limit in advance, since reading it takes a free file descriptor.
    this.#limit = limitOfProcess();
    this.#plan();
  }

  #plan(): void {
    const delayMs = untilCheck(this.#environment, CHECK_INTERVAL_MS);
    this.#cancelTimer = this.#environment.setTimer(delayMs, () => {
      this.#check();
      this.#plan();
    });
  }

  #check(): void {
    if (!isLacking()) {
      if (this.#lackingFor > 0) this.#notice('file descriptors are free again');
      this.#lackingFor = 0;
      return;
    }
    if (this.#lackingFor % REPEAT_AFTER_CHECKS === 0) {
      this.#notice(
        `no file descriptors are left${this.#limit}: new connections are closed, and files ` +
          'cannot be opened. Raise the limit with `ulimit -n` or LimitNOFILE of systemd and ' +
          'start this process again, or end some of its clients',
      );
    }
    this.#lackingFor += 1;
  }

  stop(): void {
    this.#cancelTimer();
  }
}

function isLacking(): boolean {
  // Windows has no descriptor limit that a process could reach.
  if (process.platform === 'win32') return false;
  try {
    closeSync(openSync('/', 'r'));
    return false;
  } catch (error) {
    return lacksDescriptors(error);
  }
}

function limitOfProcess(): string {
  const limit = descriptorLimit();
  return limit === undefined ? '' : ` of the ${limit} that this process may have`;
}
