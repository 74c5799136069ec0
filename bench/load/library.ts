/** The client library of a client process: the module that its first argument names, or ours. */
import { pathToFileURL } from 'node:url';
import type * as Client from '../../src/client/index.ts';

const [, , entry] = process.argv;

export const library: typeof Client = await (entry === undefined
  ? import('../../src/client/index.ts')
  : import(pathToFileURL(entry).href));
