/**
 * Ignores SIGHUP under `nohup`, so that a command survives the closing of its terminal. Node.js
 * resets the signal at startup, so this module is loaded first: the rest of the program takes a
 * moment to load.
 */
import { ignoresHangUp } from './nohup.ts';

if (ignoresHangUp()) process.on('SIGHUP', () => undefined);
