/** Stops the jobs that a development server's reloaded module no longer declares. */
import { statSync } from 'node:fs';
import { findSourceMap, type SourceOrigin } from 'node:module';
import { fileURLToPath } from 'node:url';
import type { JobHandler } from '../../client/api/jobs.ts';
import { systemTimers } from '../../system/index.ts';

/** One version of a file. */
export interface Script {
  readonly file: string;
  readonly version: number;
}

type Entry = (...args: never[]) => unknown;

/** Returns the place from which `entry` was called, or that of a caller further up. */
export function callSiteOf(entry: Entry, skipped = 0): NodeJS.CallSite | undefined {
  const prepareStackTrace: unknown = Reflect.get(Error, 'prepareStackTrace');
  const trace: { stack?: NodeJS.CallSite | undefined } = {};
  Reflect.set(Error, 'prepareStackTrace', (_: Error, sites: NodeJS.CallSite[]) => sites[skipped]);
  const { stackTraceLimit } = Error;
  // A program may have turned stack traces off.
  Reflect.set(Error, 'stackTraceLimit', skipped + 1);
  Error.captureStackTrace(trace, entry);
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  const { stack: site } = trace;
  Reflect.set(Error, 'prepareStackTrace', prepareStackTrace);
  return site;
}

/** Returns the script that has called `entry`. One without a known file never changes. */
export function callerOf(entry: Entry, skipped = 0): Script {
  const site = callSiteOf(entry, skipped);
  try {
    const file = sourceOf(site!);
    return { file, version: statSync(file).mtimeMs };
  } catch {
    return { file: '', version: 0 };
  }
}

/** Next.js runs a module as a part of several chunks. Their source maps name its file. */
function sourceOf(site: NodeJS.CallSite): string {
  const script = site.getScriptNameOrSourceURL()!;
  if (!/\.next\b|^webpack/.test(script)) return pathOf(script);
  const origin = findSourceMap(script)!.findOrigin(site.getLineNumber()!, site.getColumnNumber()!);
  return pathOf((origin as SourceOrigin).fileName);
}

function pathOf(name: string): string {
  return name.startsWith('file:') ? fileURLToPath(name) : name;
}

/** A module may await something between its declarations. */
const EVALUATION_MS = 1_000;

export class Reloads {
  readonly #declared = new Map<string, { script: Script; handler: JobHandler }>();
  /** The latest version of each file. */
  readonly #versions = new Map<string, number>();
  readonly #warn: (text: string) => void;

  constructor(warn: (text: string) => void) {
    this.#warn = warn;
  }

  readonly onDeclared = (name: string, handler: JobHandler): void => {
    const script = callerOf(this.onDeclared, 2);
    this.#declared.set(name, { script, handler });
    this.runs(script);
  };

  /** A script has declared a job, or has asked for the service. */
  runs({ file, version }: Script): void {
    const isEdited = version !== (this.#versions.get(file) ?? version);
    this.#versions.set(file, version);
    if (isEdited) systemTimers.setDeadline(EVALUATION_MS, () => this.#stopDropped());
  }

  #stopDropped(): void {
    for (const [name, { script, handler }] of this.#declared) {
      if (script.version === this.#versions.get(script.file)) continue;
      this.#declared.delete(name);
      void handler.stop();
      const fact = `the job ${name} stops, since its edited file has not declared it again`;
      this.#warn(`${fact}. If it should run, restart the development server`);
    }
  }
}
