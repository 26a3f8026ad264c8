import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { loadConfig } from '../../src/config/load-config.ts';
import { decodeSettings } from '../../src/common/settings-file.ts';
import { scratchDirectory } from '../support/scratch.ts';

const TEXT = 'dataDir=/srv/données\nclientPort=2181\n';

const little = (text: string): Buffer => Buffer.from(text, 'utf16le');
const big = (text: string): Buffer => little(text).swap16();

describe('a settings file', () => {
  test.each([
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 with a mark', Buffer.from(`\uFEFF${TEXT}`)],
    ['UTF-16, little-endian, as Notepad saves it', little(`\uFEFF${TEXT}`)],
    ['UTF-16, little-endian, without a mark', little(TEXT)],
    ['UTF-16, big-endian', big(`\uFEFF${TEXT}`)],
    ['UTF-16, big-endian, without a mark', big(TEXT)],
    ['Latin-1', Buffer.from(TEXT, 'latin1')],
    [
      'UTF-8 with something in Latin-1',
      Buffer.concat([Buffer.from('# größe '), Buffer.from('è\n', 'latin1')]),
      '# größe è\n',
    ],
    ['line ends of Windows', Buffer.from(TEXT.replaceAll('\n', '\r\n'))],
    ['line ends of old Macs', Buffer.from(TEXT.replaceAll('\n', '\r'))],
    ['the end that DOS puts', Buffer.from(`${TEXT}\u001A`)],
  ])('is read in %s', (_name, bytes, text = TEXT) => {
    expect(decodeSettings(bytes)).toBe(text);
  });

  test('and the myid beside it may be one that PowerShell wrote', () => {
    const data = scratchDirectory();
    const servers = 'server.1=a:2888:3888\r\nserver.2=b:2888:3888\r\nserver.3=c:2888:3888\r\n';
    const file = join(data, 'zoo.cfg');
    writeFileSync(join(data, 'myid'), little('\uFEFF2\r\n'));
    writeFileSync(file, little(`\uFEFFdataDir=${data}\r\nclientPort=2181\r\n${servers}`));
    expect(loadConfig(file).config).toMatchObject({ nodeId: 2, client: { port: 2181 } });
  });
});
