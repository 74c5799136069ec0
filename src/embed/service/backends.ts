/** The three things that the environment can make of a service's process. */
import { HoldfastError } from '../../base/index.ts';
import type { ConnectOptions } from '../../client/index.ts';
import { connectSettings, type ConnectSettings } from '../../client/values/settings.ts';
import type { NodeLogger } from '../../node/index.ts';
import { loggingTo } from '../client-log.ts';
import { nodeCode } from '../node-loader.ts';
import { resolveDiscovery } from '../replica/options.ts';
import type { ServiceOptions } from './api.ts';
import type { Backend } from './backend.ts';
import { asClient } from './client-backend.ts';
import { backgroundEnvironment } from './lifetime.ts';
import { ANY_PORT, asLocal } from './local-backend.ts';
import { describeRecovery, replicaStore } from './replica-store.ts';
import { checkStoreOption, storeForChecks } from './store-option.ts';
import { inThread } from './thread-start.ts';

/**
 * @param options the result of `withVariables`
 * @throws HoldfastError `invalid-argument`
 */
export function backendOf(
  name: string,
  { thread = false, ...options }: ServiceOptions,
  log: NodeLogger,
  isServer: boolean,
): Backend {
  const client = (): ConnectSettings => clientSettings(name, options, log);
  if (options.endpoints !== undefined) return asClient(client());
  if (typeof thread !== 'boolean') {
    throw new HoldfastError(
      'invalid-argument',
      'thread must be true or false: a service starts its own Worker',
    );
  }
  checkStoreOption(options.store);
  const backend =
    options.discover === 'local'
      ? asLocal(client(), options, log, isServer)
      : asReplica(name, options, log);
  return thread && backend.mayBeClient !== true ? inThread(backend, client(), options) : backend;
}

function clientSettings(
  clusterName: string,
  options: ServiceOptions,
  log: NodeLogger,
): ConnectSettings {
  const { endpoints = [ANY_PORT], registry, secret, user, password, token } = options;
  const { ca, cert, key, serverName } = options.tls ?? {};
  const tls = options.tls && { ca, cert, key, serverName };
  const given = { ...registry, endpoints, clusterName, secret, tls, user, password, token };
  const environment = loggingTo(log, backgroundEnvironment);
  return { ...connectSettings(given as ConnectOptions), environment };
}

const FIRST_CALL = { request: { type: 'status' }, repeatable: true, timeoutMs: 30_000 } as const;

function asReplica(name: string, options: ServiceOptions, log: NodeLogger): Backend {
  const { discover = [], create = true } = options;
  const { place, isInMemory, prepare } = replicaStore(options, log);
  const { ephemeral = isInMemory } = options;
  const setup = { ...options, clusterName: name, discover, create, ephemeral };
  const discovery = resolveDiscovery({ ...setup, store: storeForChecks(options.store) });
  const { handOverMs, node: resolved, isEphemeral } = discovery;
  const others = typeof discover === 'function' ? '' : ` at ${String(discover)}`;
  const recovery = isInMemory ? '' : `. ${describeRecovery(discovery)}`;
  return {
    mode: 'replica',
    description: `is one of the replicas${others}, with its data in ${place}${recovery}`,
    isEphemeral,
    hasBackups: options.backups !== undefined,
    stop: { handOverMs, stopTimeoutMs: resolved.settings.stopTimeoutMs },
    async open({ signal, hosts }) {
      const { startReplica, checkNoneUnsaved, unmarkUnsaved, withRemedyForScripts } =
        await nodeCode.load();
      if (isInMemory && options.restore === undefined) checkNoneUnsaved(name);
      const node = await prepare()
        .then((store) => startReplica({ ...setup, store, signal }))
        .catch(withRemedyForScripts);
      hosts(node);
      // Connect now: at a peak of load, a first call would spend its time on the handshake.
      node.route.link.call(FIRST_CALL).catch(() => undefined);
      if (options.data !== undefined) unmarkUnsaved(options.data);
      return {
        ...node.route,
        node,
        nodeId: node.id,
        failed: node.stopped,
        hurryBackups: () => node.hurryBackups(),
        announceLeaving: (forMs) => node.announceLeaving(forMs),
        leave: (plan) => node.stopper.stop(plan.handOverMs),
      };
    },
  };
}
