/** The control plane of Kubernetes on loopback. Pods run only with `embedded/kubelet.ts`. */
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../support/ports.ts';
import { Api } from './api.ts';
import type { Programs, Running } from './programs.ts';
import { writeCertificate, type Store } from './stores.ts';
import { until } from './waits.ts';

const APISERVER_OPTIONS = [
  '--bind-address=127.0.0.1',
  '--advertise-address=127.0.0.1',
  // The advertised address may be on loopback only without the endpoint reconciler.
  '--endpoint-reconciler-type=none',
  '--tls-cert-file=apiserver.pem',
  '--tls-private-key-file=apiserver.key',
  '--token-auth-file=tokens.csv',
  '--authorization-mode=Node,RBAC',
  '--service-account-key-file=accounts.key',
  '--service-account-signing-key-file=accounts.key',
  '--service-account-issuer=https://issuer.invalid',
  '--service-cluster-ip-range=10.96.0.0/16',
  '--cert-dir=.',
  '--profiling=false',
  '--etcd-compaction-interval=10s',
];
const CONTROLLER_OPTIONS = [
  '--kubeconfig=kubeconfig',
  '--secure-port=0',
  '--kube-api-qps=200',
  '--kube-api-burst=200',
  // A busy machine must not cost them their leadership.
  '--leader-elect-lease-duration=120s',
  '--leader-elect-renew-deadline=110s',
];
const MANAGER_OPTIONS = [
  '--service-account-private-key-file=accounts.key',
  '--root-ca-file=ca.pem',
  '--flex-volume-plugin-dir=volume-plugins',
  '--node-monitor-grace-period=1h',
];

export class ControlPlane {
  readonly api: Api;
  readonly #programs: Programs;
  readonly #port: number;
  #apiserver: Running | undefined;
  #controllers: readonly Running[] = [];

  private constructor(programs: Programs, port: number, api: Api) {
    this.#programs = programs;
    this.#port = port;
    this.api = api;
  }

  /** Writes certificates and configuration, without starting a program. */
  static async prepare(programs: Programs): Promise<ControlPlane> {
    const { directory } = programs;
    const [port] = await freePorts(1);
    const authority = await writeCertificate(directory, 'ca');
    await writeCertificate(directory, 'apiserver', authority);
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const token = randomUUID();
    const cluster = { server: `https://127.0.0.1:${port}`, 'certificate-authority': 'ca.pem' };
    const files = {
      'accounts.key': privateKey.export({ type: 'pkcs1', format: 'pem' }),
      'tokens.csv': `${token},admin,admin,system:masters\n`,
      kubeconfig: JSON.stringify({
        apiVersion: 'v1',
        kind: 'Config',
        clusters: [{ name: 'test', cluster }],
        users: [{ name: 'admin', user: { token } }],
        contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
        'current-context': 'test',
      }),
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
    return new ControlPlane(programs, port!, new Api(port!, authority.cert, token));
  }

  /** Resolves once the apiserver is ready. Does nothing while one runs. */
  async startApiserver(store: Store, ...more: readonly string[]): Promise<void> {
    const options = [...APISERVER_OPTIONS, `--secure-port=${this.#port}`, ...more];
    await until('the apiserver', () => {
      // An apiserver that starts too slowly exits. A kubelet would restart it, too.
      if (this.#apiserver?.isUp !== true) {
        const all = [...options, ...store.apiserverOptions];
        this.#apiserver = this.#programs.start('kube-apiserver', all);
      }
      return this.api.text('GET', '/readyz');
    });
  }

  /** Starts controller manager and scheduler, unless they were started. */
  startControllers(...more: readonly string[]): void {
    if (this.#controllers.length > 0) return;
    const common = [...CONTROLLER_OPTIONS, ...more];
    this.#controllers = [
      this.#programs.start('kube-controller-manager', [...common, ...MANAGER_OPTIONS]),
      this.#programs.start('kube-scheduler', common),
    ];
  }

  /** Whether all programs that were started still run. */
  get isUp(): boolean {
    return [this.#apiserver, ...this.#controllers].every((one) => one?.isUp !== false);
  }

  async stopControllers(): Promise<void> {
    await Promise.all(this.#controllers.map((one) => one.stop()));
    this.#controllers = [];
  }

  async stop(): Promise<void> {
    await this.stopControllers();
    await this.#apiserver?.stop();
    this.#apiserver = undefined;
    this.api.close();
  }
}
