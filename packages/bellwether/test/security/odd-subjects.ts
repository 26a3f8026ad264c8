import { TAG } from '@bellwether/basics';
import { derOid, derSequence, derValue } from '../../src/tls/der-writer.ts';

const CN = '2.5.4.3';
const O = '2.5.4.10';
const OU = '2.5.4.11';
const SERIAL_NUMBER = '2.5.4.5';
const TITLE = '2.5.4.12';
const EMAIL = '1.2.840.113549.1.9.1';
const UID = '0.9.2342.19200300.100.1.1';
const DC = '0.9.2342.19200300.100.1.25';

const attribute = (type: string, tag: number, value: Buffer): Buffer =>
  derSequence(derOid(type), derValue(tag, value));
const utf8 = (type: string, text: string): Buffer => attribute(type, 0x0c, Buffer.from(text));
const printable = (type: string, text: string): Buffer => attribute(type, 0x13, Buffer.from(text));
const latin1 = (type: string, tag: number, text: string): Buffer =>
  attribute(type, tag, Buffer.from(text, 'latin1'));
const bmp = (type: string, text: string): Buffer =>
  attribute(type, 0x1e, Buffer.from(text, 'utf16le').swap16());

const part = (...attributes: readonly Buffer[]): Buffer => derValue(TAG.set, ...attributes);
/** One attribute a part, as nearly all names have it. */
const name = (...attributes: readonly Buffer[]): Buffer =>
  derSequence(...attributes.map((each) => part(each)));

/** Names as DER, by what is odd about them. */
export const ODD_SUBJECTS: Readonly<Record<string, Buffer>> = {
  'a usual one': name(
    printable('2.5.4.6', 'CH'),
    utf8('2.5.4.8', 'ZH'),
    utf8('2.5.4.7', 'Zurich'),
    utf8(O, 'Acme'),
    utf8(OU, 'kafka'),
    utf8(CN, 'broker'),
  ),
  empty: name(),
  'several attributes in a part': derSequence(
    part(utf8(O, 'Acme')),
    part(utf8(CN, 'broker'), utf8(UID, 'b1'), printable(SERIAL_NUMBER, '7')),
  ),
  'an e-mail address': name(utf8(O, 'Acme'), latin1(EMAIL, 0x16, 'ops@acme.example')),
  'a serial number and a title': name(printable(SERIAL_NUMBER, '42'), utf8(TITLE, 'Dr, x')),
  'domain components': name(
    latin1(DC, 0x16, 'com'),
    latin1(DC, 0x16, 'example'),
    utf8(UID, 'anna'),
    utf8('2.5.4.9', 'Main Street 1'),
  ),
  'characters with a meaning': name(utf8(CN, 'a,b+c"d\\e<f>g;h=i#j/k')),
  'a number sign in front': name(utf8(CN, '#1')),
  'blanks around': name(utf8(CN, '  two and one ')),
  'only blanks': name(utf8(CN, '   ')),
  'a backslash before the last blank': name(utf8(CN, 'a\\ ')),
  'an empty value': name(utf8(O, ''), utf8(CN, 'x')),
  'a zero inside': name(utf8(CN, 'a\0b')),
  'line ends and a tab': name(utf8(CN, '\r\na\tb\r\n')),
  'carriage returns around': name(utf8(CN, '\ra\r')),
  'UTF-8 with an umlaut, Chinese and an emoji': name(utf8(CN, 'Zürich 北京 🐑')),
  'UTF-8 with a mark in front': name(utf8(CN, '\uFEFFx')),
  'bytes that are no UTF-8': name(attribute(CN, 0x0c, Buffer.from('61ff62c3', 'hex'))),
  'a BMPString': name(bmp(CN, 'Zürich, 北京')),
  'a BMPString of odd length': name(attribute(CN, 0x1e, Buffer.from('006100', 'hex'))),
  'a T61String': name(latin1(CN, 0x14, 'Zürich')),
  'an IA5String beyond ASCII': name(latin1(CN, 0x16, 'Zürich')),
  'a PrintableString with what it must not have': name(latin1(O, 0x13, 'A&B <é>')),
  'a GeneralString': name(latin1(CN, 0x1b, 'general')),
  'a UniversalString': name(attribute(CN, 0x1c, Buffer.from('00000061', 'hex'))),
  'a NumericString': name(attribute(CN, 0x12, Buffer.from('12 34'))),
  'a VisibleString': name(attribute(CN, 0x1a, Buffer.from('visible'))),
  'a number for a name': name(attribute(CN, TAG.integer, Buffer.from([5]))),
  'a type of nobody': name(utf8('1.3.6.1.4.1.99999.1.300', 'x'), utf8(CN, 'y')),
  'a value of 200 bytes': name(utf8(EMAIL, 'é'.repeat(100)), utf8(CN, 'long '.repeat(40))),
};
