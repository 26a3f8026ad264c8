import { expect, test } from 'vitest';
import { daysLeft, type DatedCertificate, expiryNotices } from '@bellwether/basics';

const DAY_MS = 86_400_000;
const END_MS = Date.UTC(2030, 0, 31, 12);
const certificate: DatedCertificate = {
  use: 'own',
  subject: 'CN=db1',
  file: '/keys/db1.pem',
  endMs: END_MS,
};

test('a certificate is reported at 30, 14, 7 and 1 days and when it expires, but not in between', () => {
  const said: string[] = [];
  let sinceMs = 0;
  for (let nowMs = END_MS - 40 * DAY_MS; nowMs < END_MS + 5 * DAY_MS; nowMs += DAY_MS / 24) {
    const notices = expiryNotices([certificate], sinceMs, nowMs);
    said.push(
      ...notices.map(({ level, text }) => `${level} ${daysLeft(certificate, nowMs)} ${text}`),
    );
    sinceMs = nowMs;
  }
  const text = (level: string, days: number, when: string): string =>
    `${level} ${days} /keys/db1.pem: the certificate of CN=db1 ${when} (2030-01-31 12:00 UTC): ` +
    'replace the file with a renewed one; no restart is needed';
  expect(said).toEqual([
    text('warn', 30, 'expires in 30 days'),
    text('warn', 14, 'expires in 14 days'),
    text('warn', 7, 'expires in 7 days'),
    text('warn', 1, 'expires in 1 day'),
    text('error', 0, 'has expired'),
  ]);
});

test('the current state is reported once at startup', () => {
  const nowMs = END_MS - 5.5 * DAY_MS;
  const [notice, ...others] = expiryNotices([certificate], 0, nowMs);
  expect(notice?.text).toContain('expires in 5 days');
  expect(others).toEqual([]);
  expect(expiryNotices([certificate], nowMs, nowMs + DAY_MS)).toEqual([]);
  expect(expiryNotices([certificate], 0, END_MS - 31 * DAY_MS)).toEqual([]);
});
