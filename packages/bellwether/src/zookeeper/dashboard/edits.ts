import type { Client } from '@bellwether/client';
import { OPEN_ACL, Permission } from '@bellwether/protocol';
import { z } from 'zod';
import { Refusal } from '../../common/refusal.ts';

const path = z.string().regex(/^\/(.*[^/])?$/, { error: 'path must begin with a slash' });
/** Base64, or null for no data. */
const data = z.union([z.base64(), z.null()], { error: 'data: base64, or null' });
const version = z.int({ error: 'version must be the version that you last read' });

const EDIT = z.discriminatedUnion('edit', [
  z.strictObject({
    edit: z.literal('create'),
    path,
    data,
    kind: z.enum(['persistent', 'container']).optional(),
    sequential: z.boolean().optional(),
    /** The users that get all permissions. Default: everybody. */
    access: z.enum(['everybody', 'creator']).optional(),
  }),
  z.strictObject({ edit: z.literal('setData'), path, data, version }),
  z.strictObject({ edit: z.literal('delete'), path, version }),
]);

/** A requested change of a znode. */
export type Edit = z.infer<typeof EDIT>;

/** @throws Refusal that names the error */
export function readEdit(body: unknown): Edit {
  const parsed = EDIT.safeParse(body);
  if (parsed.success) return parsed.data;
  throw new Refusal(400, parsed.error.issues[0]?.message ?? 'the edit is invalid');
}

/**
 * Applies the edit, unless the znode has changed since the user saw it.
 *
 * @returns the znode's path, with its number if it is sequential
 */
export async function edit(client: Client, wanted: Edit): Promise<string> {
  switch (wanted.edit) {
    case 'create': {
      const { kind = 'persistent', sequential = false } = wanted;
      const acls = wanted.access === 'creator' ? CREATOR_ACL : OPEN_ACL;
      const options = { kind, sequential, acls };
      const created = await client.create(wanted.path, bytesOf(wanted.data), options);
      return created.path;
    }
    case 'setData':
      await client.setData(wanted.path, bytesOf(wanted.data), { version: wanted.version });
      return wanted.path;
    case 'delete':
      await client.delete(wanted.path, { version: wanted.version });
      return wanted.path;
  }
}

const bytesOf = (text: string | null): Buffer | null =>
  text === null ? null : Buffer.from(text, 'base64');

/** The server replaces `auth` with the creator's identities. */
const CREATOR_ACL = [{ perms: Permission.all, scheme: 'auth', id: '' }];
