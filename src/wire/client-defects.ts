/** Finds the causes of a failed handshake in a client's own keys and certificates. */
import { dateNow } from '../system/index.ts';
import { missingIssuer } from './certificate-expiry.ts';
import { certificatesIn, ignoredIn, readTls, type TlsInput } from './pem.ts';
import { permitsRole } from './secure-context.ts';

/** Returns a message for each defect. None proves a failure, since nodes may trust other CAs. */
export function clientDefects(given: TlsInput): string[] {
  const { ca, cert = '' } = readTls(given);
  const [own] = certificatesIn(cert);
  const expired = Object.entries({ ca: ca ?? '', cert }).flatMap(([name, text]) =>
    certificatesIn(text)
      .filter(({ validTo }) => Date.parse(validTo) <= dateNow())
      .map(({ validTo }) => `tls.${name} has a certificate that expired on ${validTo}: renew it`),
  );
  const issuer = own && ca && missingIssuer(cert, ca);
  return [
    given.ca && ignoredIn('ca', given.ca),
    ...expired,
    own &&
      !permitsRole(own, 'client') &&
      'tls.cert lacks the extended key usage clientAuth: reissue it with that usage',
    issuer &&
      `tls.cert chains to the issuer (${issuer}), which is not in tls.ca: append any ` +
        'intermediate CA to tls.cert',
  ].filter((line): line is string => typeof line === 'string' && line !== '');
}
