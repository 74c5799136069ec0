#!/usr/bin/env node
import { runProgram } from '../../src/cli/run-program.ts';
import { codeOfError } from './exit.ts';
import { createProgram } from './program.ts';

process.exitCode = await runProgram(await createProgram(process.argv.slice(2)), {
  codeOf: codeOfError,
});
// Interrupted work may still keep the event loop alive, so exit explicitly once stdout is flushed.
process.stdout.write('', () => process.exit());
