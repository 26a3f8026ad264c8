import { expect, it } from 'vitest';
import { inRunTerms } from '../../src/run/cluster-log.ts';

it('the warning of an expiring certificate names the flag, and no function', () => {
  const warning =
    'tls.material.cert: the certificate of CN=a expires in 3 days: pass a renewed one to ' +
    "renewCertificates, or replace the file of a command's --cert or --ca";
  expect(inRunTerms(warning)).toBe(
    '--cert: the certificate of CN=a expires in 3 days: replace its file',
  );
});
