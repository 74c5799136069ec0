/** The first deploy of replicas that a program starts. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { until } from './checks.mjs';

const COMMAND = ['node_modules/holdfast/bin/holdfast.js', 'init', '--discover'];

/** On a busy machine a start may take longer than the command waits for it. */
export function unlessEarly(error) {
  if (!/no replica of .* responds|a cluster may exist/.test(error.message)) throw error;
}

/** Runs `holdfast init` while `starting` is pending, and resolves to the result of that. */
export async function withInit(starting, discover, ...flags) {
  const words = [...COMMAND, String(discover), ...flags];
  const init = () => promisify(execFile)(process.execPath, words).catch(unlessEarly);
  return (await Promise.all([starting, until('holdfast init', init)]))[0];
}
