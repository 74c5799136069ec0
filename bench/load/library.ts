/**
 * The library of a client process: the module that its first argument names. A process that embeds
 * no replica gets `holdfast/client`, which has only a part of these exports.
 */
import { pathToFileURL } from 'node:url';
import type * as Library from '../../src/index.ts';

export const LIBRARY_FILE: string = process.argv[2]!;
export const library: typeof Library = await import(pathToFileURL(LIBRARY_FILE).href);
