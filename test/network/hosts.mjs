/**
 * Hosts around one router, each in network and mount namespaces of its own. They have no route to
 * anything else. The namespaces have no names, so they end with their processes, which in turn end
 * with this one.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { until } from '../../dist/test/support/until.js';

export const PORT = 7400;
const AGENT = fileURLToPath(new URL('agent.mjs', import.meta.url));
const ETC_FILES = {
  hosts: '127.0.0.1 localhost',
  'nsswitch.conf': 'hosts: files dns',
  'resolv.conf': 'nameserver 127.0.0.1',
};

class Host {
  #log;
  /** The process that keeps the namespaces. */
  #holder;
  #children = new Set();
  #agent;
  #calls = [];

  constructor(name, directory, log) {
    this.name = name;
    this.directory = join(directory, name);
    this.#log = log;
  }

  get pid() {
    return this.#holder.pid;
  }

  async create() {
    mkdirSync(this.directory);
    const mounts = Object.entries(ETC_FILES).map(([file, content]) => {
      this.writeEtc(file, content);
      return `mount --bind ${file} /etc/${file};`;
    });
    const script = `${mounts.join(' ')} ip link set lo up; echo ready; exec cat`;
    const options = { cwd: this.directory, stdio: ['pipe', 'pipe', 'inherit'] };
    this.#holder = spawn('unshare', ['--net', '--mount', 'sh', '-ec', script], options);
    await once(this.#holder.stdout, 'readable');
    if (this.#holder.stdout.read() === null) throw new Error('namespaces need root');
    return this;
  }

  writeEtc(file, ...lines) {
    writeFileSync(join(this.directory, file), `${lines.join('\n')}\n`);
  }

  #spawn(command, stdio) {
    const inside = ['--target', String(this.pid), '--net', '--mount'];
    const mortal = ['setpriv', '--pdeathsig', 'KILL'];
    const env = { PATH: process.env.PATH };
    const child = spawn('nsenter', [...inside, ...mortal, ...command], { stdio, env });
    this.#children.add(child);
    return child.on('exit', () => this.#children.delete(child));
  }

  async shell(script) {
    const child = this.#spawn(['sh', '-ec', script], ['ignore', 'ignore', 'pipe']);
    const [errors, [code]] = await Promise.all([text(child.stderr), once(child, 'exit')]);
    if (code !== 0) throw new Error(`on ${this.name}: ${script}: ${errors}`);
  }

  /** Starts a program, whose output goes to the network's log. */
  start(command, ...moreStdio) {
    const child = this.#spawn(command, ['pipe', 'pipe', 'pipe', ...moreStdio]);
    for (const output of [child.stdout, child.stderr]) {
      output.on('data', (chunk) => this.#log(`${this.name}: ${String(chunk).trimEnd()}`));
    }
    return child.on('exit', (code, signal) => {
      this.#log(`${this.name}: ${command[0]} ended with ${code ?? signal}`);
    });
  }

  /** Calls a function of `agent.mjs`, whose process starts at the first call. */
  call(name, ...args) {
    this.#agent ??= this.#startAgent();
    return new Promise((resolve, reject) => {
      const id = this.#calls.push({ resolve, reject }) - 1;
      this.#agent.send({ id, name, args }, (error) => error && reject(error));
    });
  }

  #startAgent() {
    const agent = this.start([process.execPath, AGENT, this.directory], 'ipc');
    agent.on('message', ({ id, value, error }) => {
      if (error === undefined) this.#calls[id].resolve(value);
      else this.#calls[id].reject(new Error(`on ${this.name}: ${error}`));
    });
    return agent.on('exit', () => {
      for (const { reject } of this.#calls) reject(new Error(`the agent on ${this.name} ended`));
    });
  }

  async killPrograms() {
    const children = [...this.#children];
    for (const child of children) child.kill('SIGKILL');
    await Promise.all(children.map((child) => once(child, 'exit')));
    this.#agent = undefined;
  }

  async remove() {
    await this.killPrograms();
    this.#holder.kill('SIGKILL');
    this.#holder = undefined;
  }
}

export class Network {
  /** The output of all programs, and the changes of the router's rules. */
  lines = [];
  #began = performance.now();
  #directory;
  #router;
  #all = [];

  constructor(directory) {
    this.#directory = directory;
  }

  log(line) {
    this.lines.push(`${((performance.now() - this.#began) / 1000).toFixed(1)} ${line}`);
  }

  /** Adds hosts with addresses of these `families`, and `roundTripMs` between any two of them. */
  async hosts(names, { families = [4], roundTripMs = 0 } = {}) {
    if (this.#router === undefined) {
      this.#router = await this.#create('router');
      await this.#router.shell(`cd /proc/sys/net
        echo 1 >ipv4/ip_forward
        echo 1 >ipv6/conf/all/forwarding
        echo 0 >ipv6/conf/default/accept_dad`);
    }
    const hosts = [];
    for (const name of names) hosts.push(await this.#attach(name, families, roundTripMs / 4));
    return hosts;
  }

  async #create(name) {
    const host = await new Host(name, this.#directory, (line) => this.log(line)).create();
    this.#all.push(host);
    return host;
  }

  async #attach(name, families, delayMs) {
    const host = await this.#create(name);
    const number = this.#all.length;
    await this.#router.shell(
      `ip link add to-${name} up type veth peer name eth0 netns ${host.pid}`,
    );
    const device = delayMs === 0 ? `to-${name}` : await this.#delayLink(host, delayMs);
    const subnets = {
      4: { prefix: `10.77.${number}.`, suffix: '/24', all: '10.77.0.0/16' },
      6: { prefix: `fd77:${number}::`, suffix: '/64 nodad', all: 'fd77::/16' },
    };
    if (!families.includes(6)) await host.shell('echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6');
    for (const { prefix, suffix, all } of families.map((family) => subnets[family])) {
      await this.#router.shell(`ip address add ${prefix}1${suffix} dev ${device}`);
      await host.shell(`ip link set eth0 up
        ip address add ${prefix}2${suffix} dev eth0
        ip route add ${all} via ${prefix}1`);
    }
    const ips = families.map((family) => `${subnets[family].prefix}2`);
    const address = `${families[0] === 6 ? `[${ips[0]}]` : ips[0]}:${PORT}`;
    return Object.assign(host, { device, ips, address });
  }

  /**
   * Leads a host's link through `wirefilter`, since not every kernel has netem. Returns the
   * router's new device for that host.
   */
  async #delayLink({ name, directory }, delayMs) {
    const hub = join(directory, 'hub');
    await this.#router.shell(`ip link add br-${name} up type bridge
      ip tuntap add far-${name} mode tap
      ip tuntap add near-${name} mode tap
      ip link set to-${name} master br-${name}
      ip link set far-${name} master br-${name} up
      ip link set near-${name} up
      # Otherwise the bridge would respond for the router's address, and packets skip the delay.
      echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore`);
    this.#router.start(['vde_switch', '--hub', '--tap', `far-${name}`, '--sock', hub]);
    // The file of the socket exists before the hub listens there.
    await this.#untilPasses(`ss --unix --listening | grep ${hub}/ctl`);
    this.#router.start(['wirefilter', '-v', `${hub}:tap://near-${name}`, '-d', String(delayMs)]);
    await this.#untilPasses(`ip link show near-${name} | grep LOWER_UP`);
    return `near-${name}`;
  }

  #untilPasses(script) {
    const passes = () => this.#router.shell(script).then(() => true);
    return until(script, passes, { everyMs: 50, retriesErrors: true });
  }

  /** Replaces the router's nftables rules. Without any, all packets pass. */
  async filter(...rules) {
    this.log(`rules: ${rules.flat().join('; ')}`);
    const chain = ['type filter hook forward priority 0', ...rules.flat()].join('; ');
    await this.#router.shell(
      `nft 'flush ruleset; table inet faults { chain pass { ${chain}; }; }'`,
    );
  }

  async remove() {
    await Promise.all(this.#all.map((host) => host.remove()));
  }
}

export const oneWay = (from, to) => `iifname ${from.device} oifname ${to.device} drop`;
export const between = (one, others) => others.flatMap((to) => [oneWay(one, to), oneWay(to, one)]);
export const vanished = ({ device }) => [`iifname ${device} drop`, `oifname ${device} drop`];
