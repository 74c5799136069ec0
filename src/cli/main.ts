#!/usr/bin/env node
import { abandonLookups } from '../client/link/discovery.ts';
import { exitDespiteMachines } from './machines/machines-file.ts';
import { createProgram } from './program.ts';
import { runProgram } from './run-program.ts';

process.exitCode = await runProgram(createProgram());
abandonLookups();
// An open IPC channel to `holdfast dev` would keep the process alive after a failed start.
if (process.connected) process.disconnect!();
exitDespiteMachines();
