/** Finds out at the start whether the host will kill this process without a shutdown. */
import { relative } from 'node:path';
import { containerLaunchers } from '../setup/container.ts';
import type { Host } from '../setup/host.ts';
import type { Participant } from './participant.ts';

/** A stop saves its backup, and hands its role over, within this time. */
const LEAST_GRACE_SECONDS = 5;
const HARM =
  'acts like a crash: running jobs are cut off, locks pause, and data that are only in memory ' +
  'may be lost';

export function warnOfShortStops({ settings, log }: Participant, host: Host): void {
  if (settings.isScript?.() === true || host.isDevelopment) return;
  const launcher = containerLaunchers()?.find(({ forwardsSignals }) => !forwardsSignals);
  if (launcher !== undefined) {
    const cause = `this container starts with \`${launcher.name}\`, which may not pass SIGTERM on`;
    const remedy = `Use ${dockerCommand()} in the Dockerfile, or \`exec node\` in a start command`;
    log.write('warn', `${cause}. A stop then ${HARM}. ${remedy}`);
  }
  const { name, grace } = host.platform ?? {};
  if (grace && grace.seconds < LEAST_GRACE_SECONDS) {
    const cause = `by default ${name} gives a process no time to stop`;
    log.write('warn', `${cause}. A deploy then ${HARM}. Set ${grace.variable}=30`);
  }
}

/** Leaves out the program's arguments, which may have a secret. */
function dockerCommand(): string {
  const [, script = 'server.js', ...args] = process.argv;
  const words = ['node', ...process.execArgv, relative('.', script)];
  const quoted = words.map((word) => JSON.stringify(word)).join(', ');
  return `CMD [${quoted}${args.length > 0 ? ', ...' : ''}]`;
}
