// Reads and checks the form that adds an entry.
import type { IncomingMessage } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { formatOf } from './book.ts';

export const NAME_LENGTH_MAX = 60;
export const MESSAGE_LENGTH_MAX = 1000;
const FORM_MB_MAX = 10;

/** The client's mistake. */
export class Refusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export interface Form {
  readonly name: string;
  readonly message: string;
  readonly picture: Buffer | undefined;
}

/** @throws Refusal */
export async function readForm(request: IncomingMessage): Promise<Form> {
  const fields = await readFields(request);
  return {
    name: textOf(fields, 'name', NAME_LENGTH_MAX),
    message: textOf(fields, 'message', MESSAGE_LENGTH_MAX),
    picture: await pictureOf(fields),
  };
}

async function readFields(request: IncomingMessage): Promise<FormData> {
  const { 'content-length': length, 'content-type': type = '' } = request.headers;
  if (length === undefined) throw new Refusal(411, 'The request needs a Content-Length.');
  if (Number(length) > FORM_MB_MAX * 1e6) {
    throw new Refusal(413, `The picture must be smaller than ${FORM_MB_MAX} MB.`);
  }
  const body = new Response(await buffer(request), { headers: { 'content-type': type } });
  return body.formData().catch(() => {
    throw new Refusal(400, 'The request is not a form.');
  });
}

function textOf(fields: FormData, field: string, lengthMax: number): string {
  const value = fields.get(field);
  // A browser counts a line break as one character, but sends two.
  const text = typeof value === 'string' ? value.replaceAll('\r\n', '\n').trim() : '';
  if (text !== '' && text.length <= lengthMax) return text;
  throw new Refusal(400, `The ${field} must have from 1 to ${lengthMax} characters.`);
}

async function pictureOf(fields: FormData): Promise<Buffer | undefined> {
  const file = fields.get('picture');
  if (file === null || typeof file === 'string' || file.size === 0) return undefined;
  const picture = Buffer.from(await file.arrayBuffer());
  if (formatOf(picture) !== undefined) return picture;
  throw new Refusal(415, 'The picture must be a PNG, JPEG, GIF or WebP file.');
}
