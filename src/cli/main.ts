#!/usr/bin/env node
import { exitDespiteMachines } from './machines-file.ts';
import { createProgram } from './program.ts';
import { runProgram } from './run-program.ts';

process.exitCode = await runProgram(createProgram());
// The IPC channel to `dev` would keep alive a node that failed to start.
if (process.connected) process.disconnect();
exitDespiteMachines();
