/** Reads from the environment variables what a service's options leave open. */
import { HoldfastError, parseAddresses, type LogLevel } from '../../base/index.ts';
import type { StoreKind } from '../../log-store/data-directory.ts';
import type { LogStore } from '../../log-store/index.ts';
import { parseSwitch } from '../../protocol/validation.ts';
import { optionsOf } from '../../settings/options.ts';
import { readVariables, warnOfIgnoredVariables } from '../../settings/service-variables.ts';
import { FLAG_NAMES, FLAGS } from '../../settings/table.ts';
import type { Variables } from '../../settings/variable-names.ts';
import { printToStderr } from '../../system/index.ts';
import { secretFromVariables } from '../../wire/index.ts';
import { thisHost } from '../host.ts';
import type { ServiceOptions, ServiceStatus } from './api.ts';
import { checkDevelopment } from './hosting.ts';
import { describeInstance, type StoreChoice } from './store-option.ts';
import { temporaryFolder } from './temporary-folder.ts';

type Warn = (text: string) => void;

/** Without `log`, a node prints only warnings and errors, whatever its level is. */
function print(level: LogLevel, line: string): void {
  printToStderr(`holdfast: ${level}: ${line}`);
}

/**
 * Returns the options with the values of the variables. The result has `endpoints` or `discover`.
 *
 * @throws HoldfastError `invalid-argument`
 */
export function withVariables(
  given: ServiceOptions,
  variables: Variables,
  warn: Warn = () => undefined,
): ServiceOptions & StoreChoice {
  warnOfIgnoredVariables(variables, warn);
  const options = Object.fromEntries(Object.entries(given).filter(([, one]) => one !== undefined));
  const mode = modeOf(given, variables);
  const host = thisHost(variables);
  if (mode === undefined) checkDevelopment(host);
  if (mode === 'client') options['endpoints'] ??= parseAddresses(variables['HOLDFAST_ENDPOINTS']!);
  if (mode !== 'replica') options['discover'] = 'local';

  const open = FLAG_NAMES.filter((name) => {
    const { option = name, alsoReadBy = [] } = FLAGS[name];
    return alsoReadBy.includes(mode ?? 'local') && !(option in options);
  });
  const values = readVariables(open, variables, warn);
  Object.assign(options, optionsOf(values), values.data && { data: values.data });

  const thread = threadIn(variables, warn);
  if (thread !== undefined) options['thread'] ??= thread;
  // With a secret, a service without the option serves the page.
  if (values['http-page'] === false) options['http'] ??= false;
  if (options['logLevel'] === 'debug' || options['logLevel'] === 'info') options['log'] ??= print;
  if (given.tls === undefined) {
    const file = values['secret-file'];
    options['secret'] ??= secretFromVariables({ ...variables, HOLDFAST_SECRET_FILE: file });
  }
  if (values.store !== undefined)
    Object.assign(
      options,
      storeOption(values.store, mode === 'replica' && !('data' in options), warn),
    );
  if (mode !== 'client' && host.isTest) {
    if (typeof given.store === 'object') warnOfTestStore(given.store, warn);
    else if (mode === undefined) options['data'] ??= temporaryFolder();
  }
  return { insecure: false, ...options };
}

/** Services before 0.8.0 started with any value. */
function threadIn(variables: Variables, warn: Warn): boolean | undefined {
  const text = variables['HOLDFAST_THREAD']?.trim();
  if (!text) return undefined;
  const isOn = parseSwitch(text);
  if (isOn === undefined) warn('HOLDFAST_THREAD has no effect: it must be true or false');
  return isOn;
}

/** HOLDFAST_STORE may be set for `serve`, so a value that does not suit this process only warns. */
function storeOption(kind: StoreKind, isInMemory: boolean, warn: Warn): StoreChoice {
  if (kind !== 'memory' && !isInMemory) return { store: kind, isStoreFromVariable: true };
  if (kind !== 'memory' || !isInMemory) {
    const rule = 'a replica without HOLDFAST_DATA uses memory, and any other process a disk';
    warn(`HOLDFAST_STORE=${kind} has no effect: ${rule}`);
  }
  return {};
}

function warnOfTestStore(store: LogStore, warn: Warn): void {
  if (store.kind === 'memory') return;
  const remedy = 'give `store` a name or a function, with which tests get a temporary folder';
  warn(`this test reads and changes the data in ${describeInstance(store)}: ${remedy}`);
}

/** Returns the mode that the options or the variables choose, if they choose one. */
function modeOf(
  { discover, endpoints }: ServiceOptions,
  variables: Variables,
): ServiceStatus['mode'] {
  if (discover !== undefined && endpoints !== undefined) {
    throw invalid('endpoints makes a client, and discover a process with data: give one of them');
  }
  if (endpoints !== undefined) return 'client';
  if (!discover && variables['HOLDFAST_ENDPOINTS']?.trim()) return 'client';
  const where = discover ?? (variables['HOLDFAST_DISCOVER']?.trim() || undefined);
  if (where === undefined) return undefined;
  return where === 'local' ? 'local' : 'replica';
}

function invalid(message: string): HoldfastError {
  return new HoldfastError('invalid-argument', message);
}
