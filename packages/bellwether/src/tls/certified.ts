import { subjectOf } from '@bellwether/basics';

/**
 * The identities of a client that presents this certificate.
 *
 * @param superSubject the subject of the super user's certificate
 */
export function certifiedIdentities(
  certificate: Buffer,
  superSubject: string | undefined,
): readonly { readonly scheme: string; readonly id: string }[] {
  const id = subjectOf(certificate);
  const identity = { scheme: 'x509', id };
  return id === superSubject ? [{ scheme: 'super', id }, identity] : [identity];
}
