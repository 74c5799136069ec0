export { parseBoundedJson } from './bounded-json.ts';
export {
  decodeQueryResponse,
  decodeEvents,
  decodeLeaseResponse,
  decodeResult,
  encodeCommand,
  encodeLeaseQuery,
  encodeQuery,
} from '../registry/schema/index.ts';
export type * from '../registry/schema/index.ts';
export * from './backup-format.ts';
export * from './channel.ts';
export { frameRequest, frameResponse, REQUEST_FRAME, RESPONSE_FRAME } from './framing.ts';
export * from './limits.ts';
export {
  decodeLoginResponse,
  encodeLoginResponse,
  type LoginResponse,
  type LoginStep,
  type SecretType,
} from './login-codec.ts';
export { ETCD_VERSION, ETCD_VERSION_FORM, reportedEtcdVersion } from './etcd-version.ts';
export * from './file-kinds.ts';
export {
  decodeRequest,
  encodeRequest,
  OversizedRequestError,
  readRequest,
  UnknownRequestError,
} from './request-codec.ts';
export * from './requests.ts';
export { decodeResponse, encodeResponse } from './response-codec.ts';
export { plainRules } from './plain-rules.ts';
export {
  addressSchema,
  checkRequest,
  describeIssues,
  nodeIdSchema,
  optionsSchema,
  parseSwitch,
  serverNameSchema,
} from './validation.ts';
export { clientDefects, loadTls, pemText, type PemTexts } from '../wire/index.ts';
export { metricsTokensOf, secretFromVariables, secretInFile, secretTls } from '../wire/index.ts';
export { connectError, hasPortKey, listenError, setRoute } from '../wire/index.ts';
