/** A project that is made from the listings of a page, and the commands that run in it. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { blocksOf } from '../../dist/test/docs/pages.js';
import { withoutTimingWarnings } from '../../dist/test/docs/timing-warnings.js';
import { freePorts } from '../../dist/test/support/ports.js';
import { untilWith } from '../../dist/test/support/until.js';

// A build of Next.js takes 30 s, but over two minutes beside other suites.
const until = untilWith({ withinMs: 240_000, everyMs: 100 });
/**
 * Leaves out the compiler's count of errors, names of files such as `/error.js`, and the advice
 * that Next.js gives at each first build with `CI` set.
 */
const NOISE = /warn|⚠(?! No build cache found| Slow filesystem)|^⨯|(?<!Found 0 |\/)error/i;
const running = new Set();

/** Kills the commands that still run, with the processes that they have started. */
export function killCommands() {
  for (const command of running) command.signalGroup('SIGKILL');
}

/** The listings differ from the page in two things: the job runs each second, on loopback. */
const forTest = (text) =>
  text
    .replace("'0 2 * * *'", "process.env.NODE_ENV === 'test' ? $& : '* * * * * *'")
    .replace('listen(process.env.PORT ?? 3000', "$&, '127.0.0.1'")
    .replace('fetch: app.fetch', "$&, hostname: '127.0.0.1'");

export class Project {
  constructor(directory, framework, nodeHome) {
    this.directory = directory;
    this.paths = [join(nodeHome, 'bin'), join(directory, 'node_modules/.bin'), process.env.PATH];
    const { page, files, manifest, start = (command) => command } = framework;
    const blocks = blocksOf(`docs/developers/how-to/${page}`);
    this.blocks = blocks;
    for (const { text } of blocks) {
      const name = /^\/\/ (\S+)\n/.exec(text)?.[1];
      if (name !== undefined) this.append(name, forTest(text));
      if (text.includes("cron('report'")) this.jobsFile ??= name;
    }
    for (const [name, content] of Object.entries(files)) this.append(name, content);
    this.append('package.json', { name: 'shop', private: true, ...manifest });
    const command = blocks.findLast(({ language }) => language === 'sh').text.trim();
    this.production = start(command.replace('/var/lib/shop', join(this.directory, 'data')));
  }

  append(name, content) {
    const file = join(this.directory, name);
    mkdirSync(dirname(file), { recursive: true });
    appendFileSync(file, typeof content === 'string' ? content : JSON.stringify(content));
  }

  edit(name, from, to) {
    const file = join(this.directory, name);
    writeFileSync(file, readFileSync(file, 'utf8').replace(from, to));
  }

  async start(line) {
    const [PORT] = await freePorts(1);
    const own = Object.entries(process.env).filter(([name]) => !/^HOLDFAST_|^NODE_ENV$/.test(name));
    return new Command(line, this.directory, {
      ...Object.fromEntries(own),
      PATH: this.paths.join(delimiter),
      HOST: '127.0.0.1',
      HOSTNAME: '127.0.0.1',
      PORT,
      NEXT_TELEMETRY_DISABLED: '1',
      DO_NOT_TRACK: '1',
    });
  }

  /** Runs a command that has to end by itself, with success. */
  async run(line) {
    const command = await this.start(line);
    assert.equal(await command.ended(), 0, command.output);
    return command;
  }
}

class Command {
  output = '';
  #child;
  #port;

  constructor(line, cwd, env) {
    this.#port = env.PORT;
    this.#child = spawn('sh', ['-c', `exec env ${line}`], { cwd, env, detached: true });
    running.add(this);
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream.setEncoding('utf8');
      stream.on('data', (text) => (this.output += stripVTControlCharacters(text)));
    }
    this.#child.on('close', () => {
      running.delete(this);
      if (process.argv.includes('--verbose')) console.log(`$ ${line}\n${this.output}`);
    });
  }

  /** Sends a signal as a supervisor does. */
  signal(name) {
    this.#child.kill(name);
  }

  /** Sends a signal as a terminal does. */
  signalGroup(name) {
    try {
      process.kill(-Number(this.#child.pid), name);
    } catch (error) {
      if (error.code !== 'ESRCH') throw error;
    }
  }

  /** Resolves to the exit code or the signal, once its child processes have ended too. */
  async ended() {
    await until(
      () => `the end of a command that printed:\n${this.output}`,
      () => !running.has(this),
    );
    return this.#child.exitCode ?? this.#child.signalCode;
  }

  /** Resolves to the output from now on, once that matches. Calls `poke` while it waits. */
  async prints(pattern, poke) {
    const from = this.output.length;
    await this.#until(pattern, async () => {
      await poke?.();
      return pattern.test(this.output.slice(from));
    });
    return this.output.slice(from);
  }

  /** Loads the home page, as soon as the server listens. */
  loadPage() {
    return this.#until('a response', () => this.request('GET', '/').then(Number.isInteger));
  }

  /** Resolves to the status of the response, or to the reason why there is none. */
  async request(method, path) {
    const headers = { 'content-type': 'application/json', connection: 'close' };
    const options = { method, headers, signal: AbortSignal.timeout(60_000) };
    try {
      const response = await fetch(`http://127.0.0.1:${this.#port}${path}`, options);
      await response.text();
      return response.status;
    } catch (error) {
      return String(error.cause ?? error);
    }
  }

  /** Fails if the screen shows a warning or an error, ours or the framework's. */
  assertQuiet() {
    const lines = withoutTimingWarnings(this.output).split('\n');
    const noise = lines.filter((line) => NOISE.test(line));
    assert.deepEqual(noise, [], this.output);
  }

  #until(what, probe) {
    const text = () => `waited for ${what} from a command that printed:\n${this.output}`;
    return until(text, async () => (await probe()) || assert.ok(running.has(this), text()));
  }
}
