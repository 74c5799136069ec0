/** Reads from the environment variables what a service's options leave open. */
import { invalid, parseAddresses, type LogLevel } from '../../base/index.ts';
import type { StoreKind } from '../../log-store/data-directory.ts';
import { parseSwitch } from '../../protocol/validation.ts';
import { optionsOf } from '../../settings/options.ts';
import { checkNoRemovedVariables } from '../../settings/removed.ts';
import { readVariables, warnOfIgnoredVariables } from '../../settings/service-variables.ts';
import { SETTING_NAMES } from '../../settings/setting-tables.ts';
import { checkSpelling } from '../../settings/spelling.ts';
import { FLAG_NAMES, FLAGS } from '../../settings/table.ts';
import type { Variables } from '../../settings/variable-names.ts';
import { printToStderr } from '../../system/index.ts';
import { secretFromVariables } from '../../wire/index.ts';
import type { Host } from './host.ts';
import type { ServiceStatus } from '../service/api.ts';
import type { ServiceOptions } from './options.ts';
import { checkDevelopment } from './hosting.ts';
import { temporaryFolder } from './temporary-folder.ts';
import { checkTlsVariables } from './tls-variables.ts';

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
  host: Host,
  warn: (text: string) => void,
): ServiceOptions {
  const options = Object.fromEntries(Object.entries(given).filter(([, one]) => one !== undefined));
  const mode = modeOf(given, variables);
  // One machine begins on an empty folder by itself, so that value of the variable misleads nobody.
  const isTrue = (mode ?? 'local') === 'local' && variables['HOLDFAST_CREATE'] === 'true';
  checkNoRemovedVariables({ ...variables, ...(isTrue && { HOLDFAST_CREATE: '' }) });
  checkSpelling(variables, SETTING_NAMES);
  warnOfIgnoredVariables(variables, warn);
  if (mode === undefined) checkDevelopment(host);
  if (mode === 'client' && (given.restore ?? variables['HOLDFAST_RESTORE']?.trim())) {
    const rule = '`restore` (HOLDFAST_RESTORE) is set, but a client uses the data of its endpoints';
    throw invalid(`${rule}: unset it, or for a drill unset HOLDFAST_ENDPOINTS`);
  }
  if (mode === 'client') options['endpoints'] ??= parseAddresses(variables['HOLDFAST_ENDPOINTS']!);
  if (mode !== 'replica') options['discover'] = 'local';

  const open = FLAG_NAMES.filter((name) => {
    const { option = name, alsoReadBy = [] } = FLAGS[name];
    return alsoReadBy.includes(mode ?? 'local') && !(option in options);
  });
  const values = readVariables(open, variables);
  Object.assign(options, optionsOf(values), values.data && { data: values.data });

  const thread = variables['HOLDFAST_THREAD']?.trim();
  if (thread && mode !== 'client') options['thread'] ??= parseThread(thread);
  // With a secret, a service without the option serves the page.
  if (values['http-page'] === false) options['http'] ??= false;
  if (options['logLevel'] === 'debug' || options['logLevel'] === 'info') options['log'] ??= print;
  checkTlsVariables(given.tls, variables);
  // A CA replaces the secret. A node with less TLS is then rejected for having both.
  if (given.tls === undefined || (mode !== 'client' && given.tls.ca === undefined)) {
    const file = values['secret-file'];
    options['secret'] ??= secretFromVariables({ ...variables, HOLDFAST_SECRET_FILE: file });
  }
  if (values.store !== undefined) {
    checkStoreVariable(values.store, mode === 'replica' && !('data' in options));
    if (values.store !== 'memory') options['store'] = values.store;
  }
  if (values['may-lose-data'] === true || values.store === 'memory')
    options['mayLoseData'] ??= true;
  if (mode === undefined && host.isTest && typeof given.store !== 'object')
    options['data'] ??= temporaryFolder();
  return options;
}

function parseThread(text: string): boolean {
  const isOn = parseSwitch(text);
  if (isOn !== undefined) return isOn;
  throw invalid('HOLDFAST_THREAD: it must be true or false');
}

/** Throws unless HOLDFAST_STORE names a kind of store that this process can use. */
function checkStoreVariable(kind: StoreKind, isInMemory: boolean): void {
  if ((kind === 'memory') === isInMemory) return;
  const problem = isInMemory
    ? 'needs a data directory: set HOLDFAST_DATA to one for this replica alone'
    : 'suits only a replica without HOLDFAST_DATA: set it to file, sqlite or level';
  const text = `HOLDFAST_STORE=${kind} ${problem}, or unset HOLDFAST_STORE`;
  throw invalid(text);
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
