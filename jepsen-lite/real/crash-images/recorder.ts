/** Records a process's changes to its files, with strace or with a library preloaded into it. */
import { spawnSync } from 'node:child_process';
import { unreachable } from '../../../src/base/index.ts';
import { DiskShim } from '../disk-shim/shim.ts';
import { NOT_UNDERSTOOD, TRACED } from './trace.ts';

export type RecorderKind = 'strace' | 'library';

const KINDS: readonly RecorderKind[] = ['strace', 'library'];

const LONGEST_STRING = 16 * 1024 * 1024;

/** What is recorded, and where to. */
export interface RecordingPaths {
  /** Changes to all files below this directory are recorded. */
  readonly directory: string;
  /**
   * The file in which the process counts its begun and acknowledged operations. Its changes are
   * recorded too.
   */
  readonly progressFile: string;
  /** The file for the record, in the format that `parseTrace` reads. */
  readonly traceFile: string;
}

/** A command that starts a recorded process. */
export interface RecordedCommand {
  readonly command: string;
  readonly prefix: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

export interface Recorder {
  readonly kind: RecorderKind;
  /** @param program the program to run */
  commandFor(program: string, paths: RecordingPaths): RecordedCommand;
}

/**
 * The recorder that was asked for; by default strace, or the library if strace does not work.
 *
 * @param home a directory for its files
 * @throws Error that says what to install or to permit
 */
export function findRecorder(home: string, wanted?: RecorderKind): Recorder {
  const reasons: string[] = [];
  for (const kind of wanted === undefined ? KINDS : [wanted]) {
    const found = tryRecorder(kind, home);
    if (typeof found !== 'string') return found;
    reasons.push(found);
  }
  throw new Error(`nothing can record what a store does to its files: ${reasons.join('; ')}`);
}

function tryRecorder(kind: RecorderKind, home: string): Recorder | string {
  switch (kind) {
    case 'strace':
      return whyNoStrace() ?? { kind, commandFor: traced };
    case 'library': {
      const shim = DiskShim.build(home);
      if (typeof shim === 'string') return `${shim}: install one`;
      return { kind, commandFor: (program, paths) => preloaded(shim, program, paths) };
    }
    default:
      return unreachable(kind);
  }
}

function whyNoStrace(): string | undefined {
  const { error, status, stderr } = spawnSync(
    'strace',
    ['-o', '/dev/null', process.execPath, '--version'],
    { encoding: 'utf8' },
  );
  if (error !== undefined) return 'strace is not installed';
  if (status === 0) return undefined;
  const [said = ''] = stderr.trim().split('\n');
  return `strace may not trace here (${said}): a container needs the capability SYS_PTRACE`;
}

function traced(program: string, { traceFile }: RecordingPaths): RecordedCommand {
  const calls = `trace=${[...TRACED, ...NOT_UNDERSTOOD].join(',')}`;
  const options = ['-f', '-y', '-xx', '-s', String(LONGEST_STRING), '-e', calls, '-o', traceFile];
  return { command: 'strace', prefix: [...options, program], environment: {} };
}

function preloaded(shim: DiskShim, program: string, paths: RecordingPaths): RecordedCommand {
  const { directory, progressFile, traceFile } = paths;
  const settings = { directory, progressFile, journalFile: traceFile };
  return { command: program, prefix: [], environment: shim.environment(settings) };
}
