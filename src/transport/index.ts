/** Connections between nodes: the contract, the message codec, and TCP. */
export * from './contract.ts';
export type { MembersOnRecord } from './credentials.ts';
export { decodePeerMessage, encodePeerMessage } from './message-codec.ts';
export type { TransportEnvironment } from './environment.ts';
export type * from './offer.ts';
export { OfferClient } from './tcp/offer-streams.ts';
export { ReplicaPort } from './tcp/replica-port.ts';
export { tcpLimitsOf } from './tcp/options.ts';
export { provenTls, renewable, RenewableTls, type CertificateTexts } from './tcp/renewable-tls.ts';
export type {
  ClientCertificates,
  ClientConnection,
  HttpHandler,
  PeerCertificates,
  TcpTransportOptions,
  TlsOptions,
} from './tcp/options.ts';
export { ruleOf } from './tcp/tls-certificates.ts';
export { TcpTransport } from './tcp/tcp-transport.ts';
