/* The changes that the dashboard can make. They call the same functions as the command line. */
import { isClientError } from '@bellwether/client';
import { isClusterError } from '@bellwether/cluster';
import { mayDelete } from '@bellwether/coordination';
import { z } from 'zod';
import { Refusal } from '../../common/refusal.ts';
import { UserError } from '../../common/user-error.ts';
import { transfer } from '../../node/admin/node-commands.ts';
import { readMemberList } from '../../remote/cluster-check/configuration-text.ts';
import {
  checkedChange,
  notesAfter,
  planJoin,
  planRemoval,
  explainReconfigError,
} from '../../remote/member-change.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import { edit, readEdit } from './edits.ts';
import { asClientOf } from './inner-client.ts';
import { changeCron, changeQueue, CRON_CHANGE, QUEUE_CHANGE } from './job-changes.ts';
import { DASHBOARD_LIMITS } from '../../node/dashboard/limits.ts';
import type { Visit } from './visit.ts';

type Change = (server: ZookeeperServer, visit: Visit, body: unknown) => Promise<object>;

const TRANSFER = z.strictObject({ to: z.int().min(0).optional() });
const SESSION = z.strictObject({ id: z.int().min(1) });
const MEMBERS = z.discriminatedUnion('change', [
  z.strictObject({
    change: z.literal('add'),
    id: z.int().min(0),
    address: z.string().regex(/^.+:\d+$/, { error: 'address: host:port for the other nodes' }),
    client: z.string().regex(/^(.+:)?\d+$/, { error: 'client: [address:]port for clients' }),
    learner: z.boolean(),
    replace: z.int().min(0).optional(),
  }),
  z.strictObject({ change: z.literal('remove'), ids: z.array(z.int().min(0)).min(1) }),
]);

export const CHANGES: Readonly<Record<string, Change>> = {
  edit: async (server, visit, body) => {
    refuseIf(visit.whyNoEdits);
    const wanted = readEdit(body);
    const path = await asClientOf(server, visit.person, (client) => edit(client, wanted));
    return { path };
  },
  queue: async (server, visit, body) => {
    refuseIf(visit.whyNoEdits);
    const wanted = parsed(QUEUE_CHANGE, body);
    return await asClientOf(server, visit.person, (client) => changeQueue(client, wanted));
  },
  cron: async (server, visit, body) => {
    refuseIf(visit.whyNoEdits);
    const wanted = parsed(CRON_CHANGE, body);
    return await asClientOf(server, visit.person, (client) => changeCron(client, wanted));
  },
  transfer: async ({ replica }, visit, body) => {
    refuseIf(visit.whyNoChanges(replica));
    const { to } = parsed(TRANSFER, body);
    const { httpStatus, fields } = await transfer(replica, to);
    if (fields.error !== null) throw new Refusal(httpStatus, fields.error);
    return fields;
  },
  members: async (server, visit, body) => {
    refuseIf(visit.embedding && 'replicas manage their members themselves');
    const { groupName } = server.inspection.settings;
    refuseIf(
      groupName && `use "bellwether groups move ${groupName} --nodes ID,..." to change its nodes`,
    );
    const { clientAddress } = server.replica;
    if (clientAddress === undefined) throw new Refusal(503, 'the node is starting');
    const wanted = parsed(MEMBERS, body);
    const servers = [{ ...clientAddress }];
    const checked = await checkedChange(servers, DASHBOARD_LIMITS.changeMsMax, (all, leaving) =>
      wanted.change === 'remove'
        ? planRemoval(wanted.ids, all, leaving)
        : planJoin(wanted.id, wanted.address, wanted, all),
    );
    const { data } = await asClientOf(server, visit.person, (client) =>
      client.reconfig(checked.change),
    );
    return { notes: notesAfter(checked, readMemberList(Buffer.from(data ?? []).toString())) };
  },
  session: async ({ inspection, replica }, visit, body) => {
    refuseIf(visit.whyNoChanges(replica));
    const { id } = parsed(SESSION, body);
    const { coordinator } = inspection;
    const ephemerals = coordinator.sessions.has(id) ? coordinator.ephemeralsOf(id) : [];
    const { identities } = ephemerals.length === 0 ? { identities: [] } : visit.person;
    if (!ephemerals.every((path) => mayDelete(coordinator, path, identities))) {
      throw new Refusal(403, `session ${id} has ephemeral znodes that you may not delete: log in`);
    }
    if (!inspection.closeSession(id)) throw new Refusal(404, `there is no session ${id}`);
    return { id };
  },
};

function refuseIf(reason: string | undefined): void {
  if (reason !== undefined) throw new Refusal(403, reason);
}

function parsed<T>(schema: z.ZodType<T>, body: unknown): T {
  const result = schema.safeParse(body);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  throw new Refusal(400, `${issue?.path.join('.') ?? ''} ${issue?.message ?? ''}`.trim());
}

/** Converts the cluster's rejection of a change to a Refusal; returns any other error unchanged. */
export function refusalOfChange(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  const why = error instanceof UserError ? error.message : explainReconfigError(error);
  if (why !== undefined) return new Refusal(409, why);
  if (isClientError(error, 'noAuth')) {
    return new Refusal(403, 'permission denied: log in as a user in the ACL');
  }
  if (isClientError(error, 'badVersion')) {
    return new Refusal(409, 'the znode has changed since you read it: reload it');
  }
  if (isClientError(error, 'nodeExists')) return new Refusal(409, `${error.path} already exists`);
  if (isClientError(error, 'notEmpty')) {
    return new Refusal(409, `${error.path} has children: delete them first`);
  }
  if (isClientError(error, 'noNode')) return new Refusal(404, `there is no znode ${error.path}`);
  const isRefused = isClientError(error) || isClusterError(error, 'newerFormat');
  return isRefused ? new Refusal(409, error.message) : error;
}
