/**
 * A small hosting platform: containers with their own pid and network namespaces, a bridge and DNS.
 * Import it only in new network, mount and pid namespaces, with which all of that ends.
 */
import assert from 'node:assert/strict';
import { execSync, spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { until } from '../../dist/test/support/until.js';
import { THREAD_VARIABLE } from '../../dist/test/support/thread-variable.js';

const ROOT = join(import.meta.dirname, '../..');
const GATEWAY = '10.77.0.1';
const RECORD_TYPES = { ipv4: 1, ipv6: 28 };
/** It covers the advice after a kill of all replicas, `snapshot revert`, and the hold on locks. */
export const PATIENCE = { withinMs: 150_000, everyMs: 100 };
export const containers = [];

/** `dns` is `ipv4`, `ipv6`, or `healthy`: the containers that are ready, or all if none is. */
export function openPlatform(directory, dns = 'ipv4') {
  assert.deepEqual(networkInterfaces(), {}, 'this is no new network namespace');
  writeFileSync(join(directory, 'resolv.conf'), `nameserver ${GATEWAY}\n`);
  execSync(
    `set -e
    mount --bind resolv.conf /etc/resolv.conf
    mount -t tmpfs none /run
    mkdir volume bucket /run/volume /run/bucket
    mount --bind volume /run/volume
    mount --bind bucket /run/bucket
    ip link set lo up
    ip link add br0 address 02:00:00:00:00:01 type bridge
    ip addr add ${GATEWAY}/24 dev br0
    ip link set br0 up`,
    { cwd: directory },
  );
  const socket = createSocket('udp4', (query, from) => {
    socket.send(dnsResponse(query, dns), from.port, from.address);
  });
  socket.bind(53, GATEWAY).unref();
}

function dnsResponse(query, dns) {
  const running = containers.filter((one) => one.isListed && one.phase !== 'ended');
  const ready = running.filter(({ phase }) => phase === 'ready');
  const listed = dns === 'healthy' && ready.length > 0 ? ready : running;
  const question = query.subarray(12, query.indexOf(0, 12) + 5);
  const type = question.readUInt16BE(question.length - 4);
  const hasType = type === RECORD_TYPES[dns === 'ipv6' ? dns : 'ipv4'];
  const records = (hasType ? listed : []).map(({ host }) => {
    const address = dns === 'ipv6' ? [0xfd, 0x77, ...Buffer.alloc(13), host] : [10, 77, 0, host];
    // The question's name, the type, the class, a TTL of 1 s, and the address.
    return [192, 12, 0, type, 0, 1, 0, 0, 0, 1, 0, address.length, ...address];
  });
  const header = [query[0], query[1], 0x85, 0x80, 0, 1, 0, records.length, 0, 0, 0, 0];
  return Buffer.from([...header, ...question, ...records.flat()]);
}

function addNetwork(host) {
  execSync(`set -e
    ip netns add c${host}
    ip link add v${host} type veth peer name eth0 netns c${host}
    ip link set v${host} master br0
    ip -n c${host} link set lo up
    ip -n c${host} link set eth0 up
    ip -n c${host} addr add 10.77.0.${host}/24 dev eth0
    ip -n c${host} addr add fd77::${host.toString(16)}/64 dev eth0 nodad`);
}

/** Writes a project in memory, whose server runs the README's program at each request. */
function writeImage(folder) {
  const readme = readFileSync(join(ROOT, 'README.md'), 'utf8');
  const [, body] = /await node\.start\(\);\n([^]*?)await node\.stop/.exec(readme);
  const returning = body.replace(/console\.log.*/, 'return count;');
  const program = `export async function run(registry) {${returning}}`;
  mkdirSync(join(folder, 'node_modules'), { recursive: true });
  symlinkSync(ROOT, join(folder, 'node_modules/holdfast'));
  const scripts = { start: 'node server.mjs', wrapped: 'timeout 1h node --no-addons server.mjs' };
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ scripts }));
  writeFileSync(join(folder, 'readme.mjs'), program);
  for (const name of ['server.mjs', 'release.mjs'])
    copyFileSync(join(import.meta.dirname, name), join(folder, name));
}

const startingLogs = () =>
  containers.flatMap(({ phase, log }) => (phase === 'starting' ? log : [])).join('\n');

/** Waits until a container advises a command, and runs it as it is printed. */
export async function followAdvice(name, variables) {
  const advice = new RegExp(` waits: .*\`holdfast (${name} [^\`]+)\``);
  const [, words] = await until('the advice', () => advice.exec(startingLogs()), PATIENCE);
  const command = ['node', join(ROOT, 'bin/holdfast.js'), ...words.split(' ')];
  const person = new Container(variables, { command });
  person.isListed = false;
  assert.equal(await person.ended, 0);
}

export function say(line) {
  console.log(`${process.uptime().toFixed(1)} ${line}`);
}

/** Its command is process 1. With an earlier one's `host`, it has the same address and disk. */
export class Container {
  /** `starting`, `ready`, `stopping` or `ended`. */
  phase = 'starting';
  log = '';
  #child;

  constructor(variables, { host = 10 + containers.length, command = ['node', 'server.mjs'] } = {}) {
    if (!containers.some((one) => one.host === host)) addNetwork(host);
    execSync(`ip link set v${host} up`);
    this.host = host;
    this.name = `container-${containers.push(this)}`;
    this.url = `http://10.77.0.${host}:8080`;
    this.isListed = variables.HOLDFAST_ENDPOINTS === undefined;
    const cwd = join('/run', this.name);
    writeImage(cwd);
    const around = [
      `--net=/run/netns/c${host}`,
      'unshare',
      '--pid',
      '--kill-child',
      '--mount-proc',
    ];
    const env = {
      PATH: process.env.PATH,
      NODE_ENV: 'production',
      ...THREAD_VARIABLE,
      ...variables,
    };
    if (env.HOLDFAST_DATA === '/run/disk') env.HOLDFAST_DATA += `-${host}`;
    this.#child = spawn('nsenter', [...around, ...command], { cwd, env });
    for (const input of [this.#child.stdout, this.#child.stderr])
      createInterface({ input }).on('line', (line) => this.#logged(line));
    this.ended = new Promise((resolve) => this.#child.once('close', resolve));
    this.#child.once('close', (code) => {
      this.phase = 'ended';
      execSync(`ip link set v${host} down`);
      say(`${this.name} has ended with ${code}`);
    });
  }

  #logged(line) {
    this.log += `${line}\n`;
    if (line === 'listens' && this.phase === 'starting') this.phase = 'ready';
    say(`${this.name}: ${line}`);
  }

  async ready() {
    await until(`${this.name} is ready`, () => this.phase !== 'starting', PATIENCE);
    assert.equal(this.phase, 'ready', `${this.name} has failed to start`);
    return this;
  }

  /** Sends the signal, and kills the container after the grace period. */
  async stop(graceMs, signal = 'SIGTERM') {
    const { pid } = this.#child;
    assert.notEqual(this.phase, 'ended', `${this.name} has ended by itself`);
    this.phase = 'stopping';
    say(`${signal} for ${this.name}`);
    const main = Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'));
    process.kill(main, signal);
    const kill = setTimeout(() => this.#child.kill('SIGKILL'), graceMs);
    const code = await this.ended;
    clearTimeout(kill);
    assert.ok(!code, `${this.name} has stopped with the exit code ${code}`);
  }

  async call(path) {
    const response = await fetch(this.url + path, { signal: AbortSignal.timeout(60_000) });
    const text = await response.text();
    assert.ok(response.ok, text);
    return JSON.parse(text);
  }
}
