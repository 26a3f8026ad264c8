import { describe, expect, it } from 'vitest';
import { answerChallenge } from '../src/session/digest-md5.ts';

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

it('answers the challenge of RFC 2831, section 4', () => {
  const challenge =
    'realm="elwood.innosoft.com",nonce="OA6MG9tEQGm2hh",qop="auth",algorithm=md5-sess,charset=utf-8';
  const credential = { username: 'chris', password: 'secret' };
  const uri = 'imap/elwood.innosoft.com';
  const answer = answerChallenge(Buffer.from(challenge), credential, 'OA6MHXh6VqTrRk', uri);
  expect(text(answer)).toContain('response=d388dad90d4bbd760a152321f2143af7');
});

it('escapes special characters', () => {
  const challenge = Buffer.from('realm="r\\"s",nonce="n",qop="auth"');
  const answer = text(answerChallenge(challenge, { username: 'u"x\\', password: 'p' }, 'c'));
  expect(answer).toContain('username="u\\"x\\\\",realm="r\\"s",nonce="n",nc=00000001,cnonce="c"');
  expect(answer).toContain('digest-uri="zookeeper/zk-sasl-md5"');
});

// Computed by an independent implementation of the RFC.
it.each([
  ['jürgen', 'köln', 'gehëim', 'a9817351dfa54ba493f9c7e05f6b2bf7'],
  ['jürgen', 'zk', 'κωδικός', '408efec223ad04f995662e3cac458302'],
  ['λ', 'zk', 'é', '87d098f0a0454c5fde6762e7406a7272'],
])('hashes each name in ISO 8859-1 if it can be encoded that way: %s, %s, %s', (...about) => {
  const [username, realm, password, response] = about;
  const challenge = Buffer.from(`realm="${realm}",nonce="n",charset=utf-8,algorithm=md5-sess`);
  const answer = text(answerChallenge(challenge, { username, password }, 'c'));
  expect(answer).toContain(`charset=utf-8,username="${username}",realm="${realm}"`);
  expect(answer).toContain(`response=${response}`);
});

describe('a server that does not announce UTF-8', () => {
  const challenge = Buffer.from('realm="köln",nonce="n",algorithm=md5-sess', 'latin1');

  it('gets a response in ISO 8859-1', () => {
    const credential = { username: 'jürgen', password: 'gehëim' };
    const answer = Buffer.from(answerChallenge(challenge, credential, 'c')).toString('latin1');
    expect(answer).toMatch(/^username="jürgen",realm="köln"/);
    expect(answer).toContain('response=a9817351dfa54ba493f9c7e05f6b2bf7');
  });

  it('causes a clear error for names that cannot be encoded', () => {
    const credential = { username: 'λ', password: 'secret' };
    expect(() => answerChallenge(challenge, credential)).toThrow(/only accepts ISO 8859-1/);
  });
});
