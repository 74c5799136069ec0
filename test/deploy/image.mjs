/**
 * Builds the image of a Dockerfile without a container engine. Each stage is a copy-on-write view
 * of this machine in place of its base image, and its commands run there, as they stand.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The instructions of a Dockerfile, each with its arguments as text. */
export function instructionsOf(path) {
  const text = readFileSync(path, 'utf8').replaceAll(/^\s*#.*\n/gm, '');
  return text
    .replaceAll(/\\\n\s*/g, '')
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => {
      const [, name, rest] = /^(\w+)\s+(.*)$/.exec(line);
      return { name, rest };
    });
}

/**
 * Returns the final stage: its `root`, and `env`, `user`, `entrypoint`, `cmd`, `healthcheck` and
 * `signal` as the file has them. The caller needs a mount namespace of its own.
 *
 * @param context the folder that the file's COPY takes from
 */
export function buildImage(path, context, directory) {
  const stages = new Map();
  let stage;
  for (const { name, rest } of instructionsOf(path)) {
    if (name === 'FROM') {
      const [, alias = `stage-${stages.size}`] = /\sAS\s+(\S+)/.exec(rest) ?? [];
      stage = newStage(join(directory, alias));
      stages.set(alias, stage);
      continue;
    }
    carryOut(name, rest, { stage, stages, context });
  }
  return stage;
}

function newStage(directory) {
  const [upper, work, root] = ['upper', 'work', 'root'].map((one) => join(directory, one));
  for (const one of [upper, work, root]) mkdirSync(one, { recursive: true });
  const layers = `lowerdir=/,upperdir=${upper},workdir=${work}`;
  run('mount', ['-t', 'overlay', 'overlay', '-o', layers, root]);
  // What the official images of Node.js have.
  writeFileSync(
    join(root, 'etc/passwd'),
    'root:x:0:0::/root:/bin/sh\nnode:x:1000:1000::/:/bin/sh\n',
  );
  writeFileSync(join(root, 'etc/group'), 'root:x:0:\nnode:x:1000:\n');
  run('mount', ['--rbind', '/dev', join(root, 'dev')]);
  run('mount', ['-t', 'proc', 'proc', join(root, 'proc')]);
  run('mount', ['-t', 'tmpfs', '-o', 'mode=1777', 'tmpfs', join(root, 'tmp')]);
  return { root, env: {}, workdir: '/', user: '0:0', signal: 'SIGTERM', cmd: [] };
}

function carryOut(name, rest, { stage, stages, context }) {
  const { root } = stage;
  switch (name) {
    case 'WORKDIR':
      stage.workdir = rest;
      mkdirSync(join(root, rest), { recursive: true });
      return;
    case 'COPY': {
      const [, from, source, target] = /^(?:--from=(\S+)\s+)?(\S+)\s+(\S+)$/.exec(rest);
      const origin = join(from === undefined ? context : stages.get(from).root, source);
      const path = join(root, target.startsWith('/') ? target : join(stage.workdir, target));
      run('mkdir', ['-p', source === '.' ? path : join(path, '..')]);
      run('cp', ['-a', '--no-preserve=ownership', source === '.' ? `${origin}/.` : origin, path]);
      return;
    }
    case 'RUN':
      run('chroot', [root, 'sh', '-c', `cd ${stage.workdir} && ${rest}`], {
        env: { ...process.env, ...stage.env },
      });
      return;
    case 'ENV':
      for (const [, key, value] of rest.matchAll(/(\w+)=(\S+)/g)) stage.env[key] = value;
      return;
    case 'USER':
      stage.user = rest;
      return;
    case 'STOPSIGNAL':
      stage.signal = rest;
      return;
    case 'ENTRYPOINT':
      stage.entrypoint = JSON.parse(rest);
      return;
    case 'CMD':
      stage.cmd = JSON.parse(rest);
      return;
    case 'HEALTHCHECK':
      stage.healthcheck = JSON.parse(rest.slice(rest.indexOf('[')));
      return;
    case 'VOLUME':
    case 'EXPOSE':
      return;
    default:
      throw new Error(`no rule here for ${name} ${rest}`);
  }
}

export function run(command, options, settings = {}) {
  const { status, error } = spawnSync(command, options, { stdio: 'inherit', ...settings });
  if (status === 0) return;
  throw new Error(`${command} ${options.join(' ')}: ${error?.message ?? `exit code ${status}`}`);
}
