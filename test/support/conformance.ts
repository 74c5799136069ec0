import { test } from 'node:test';
import { lacks } from './tools.ts';

/** The cases of the conformance suite that record system calls. */
export const RECORDED_CASES: RegExp = /system call|a power cut|recovered after a kill|a full disk/;

/** The option `test` of `testLogStore`. It skips the cases that this machine cannot run. */
export function conformanceTest(name: string, run: () => Promise<void>): void {
  test(name, { skip: RECORDED_CASES.test(name) && lacks('a C compiler for Linux') }, run);
}
