/** Frames and the hello that opens every connection. */
export * from './address.ts';
export * from './certificate-expiry.ts';
export * from './certificate-fault.ts';
export * from './certificate-names.ts';
export { ClientChains, trustOf, whenTrustEnds } from './certificate-trust.ts';
export * from './client-defects.ts';
export * from './client-hello.ts';
export * from './connection.ts';
export * from './failure-text.ts';
export * from './frame-decoder.ts';
export * from './frame-writer.ts';
export {
  encodeFrame,
  FIRST_FREE_KIND,
  FRAME_HEADER_BYTES,
  FrameKind,
  WireError,
  type Frame,
  type WireRule,
} from './frame.ts';
export * from './hello.ts';
export { isUnknownName } from './host-cache.ts';
export * from './host-lookup.ts';
export * from './join-token.ts';
export * from './login-token.ts';
export * from './old-releases.ts';
export * from './open-socket.ts';
export * from './outgoing-batch.ts';
export * from './password-proof.ts';
export {
  certificatesIn,
  ignoredIn,
  pemText,
  readTls,
  type PemTexts,
  type TlsInput,
} from './pem.ts';
export * from './probes.ts';
export * from './same-token.ts';
export * from './secret.ts';
export * from './secure-context.ts';
export * from './self-handshake.ts';
export { acceptKey, hasShownKey, newPortKey } from './port-key.ts';
export * from './socket-path.ts';
