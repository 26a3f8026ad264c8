/* What the pages can have changed: the same functions as those of the command line. */
import { isClientError } from '@bellwether/client';
import { mayDelete } from '@bellwether/coordination';
import { z } from 'zod';
import { Refusal } from '../../common/refusal.ts';
import { type NodeControl, refusalOf, runTransfer } from '../../node/admin/transfer-command.ts';
import {
  deciders,
  type MemberChange,
  memberJoins,
  membersLeave,
  whyMembersStay,
} from '../../remote/member-change.ts';
import type { Inspection } from '../reports/inspection.ts';
import { edit, readEdit } from './edits.ts';
import { type AcceptClient, asClientOf } from './inner-client.ts';
import { DASHBOARD_LIMITS } from './limits.ts';
import type { Visit } from './visit.ts';

/** What changes are made with. */
export interface Means {
  readonly inspection: Inspection;
  readonly control: NodeControl;
  readonly accept: AcceptClient;
}

type Change = (means: Means, visit: Visit, body: unknown) => Promise<object>;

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
  edit: async ({ inspection, accept }, visit, body) => {
    if (inspection.settings.admin?.edits !== 'allowed') {
      throw new Refusal(403, 'znodes can be read only: set admin.edits to change them here');
    }
    const wanted = readEdit(body);
    const path = await asClientOf(accept, visit.person, (client) => edit(client, wanted));
    return { path };
  },
  transfer: async ({ control }, visit, body) => {
    checkMayChange(visit);
    const { to } = parsed(TRANSFER, body);
    const query = new URLSearchParams(to === undefined ? {} : { to: String(to) });
    const { httpStatus, body: answer } = await runTransfer(control, query);
    if (httpStatus !== 200) throw new Refusal(httpStatus, answer['error'] as string);
    return answer;
  },
  members: async ({ inspection, accept }, visit, body) => {
    const { clientPlace } = inspection;
    if (clientPlace === undefined) throw new Refusal(503, 'the node is starting');
    const wanted = parsed(MEMBERS, body);
    const members = await deciders([{ ...clientPlace }], DASHBOARD_LIMITS.changeMsMax);
    const { change, notes }: MemberChange =
      wanted.change === 'remove'
        ? membersLeave(wanted.ids, members)
        : memberJoins(wanted.id, wanted.address, wanted, members);
    await asClientOf(accept, visit.person, (client) => client.reconfig(change));
    return { notes };
  },
  session: async ({ inspection }, visit, body) => {
    checkMayChange(visit);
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

/** By the same rule as `bellwether transfer`. */
function checkMayChange({ request, settings }: Visit): void {
  const reason = refusalOf(request, settings);
  if (reason !== undefined) throw new Refusal(403, reason);
}

function parsed<T>(schema: z.ZodType<T>, body: unknown): T {
  const result = schema.safeParse(body);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  throw new Refusal(400, `${issue?.path.join('.') ?? ''} ${issue?.message ?? ''}`.trim());
}

/** A Refusal for what the cluster has refused; any other error stays as it is. */
export function refusalOfChange(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  const why = whyMembersStay(error);
  if (why !== undefined) return new Refusal(409, why);
  if (isClientError(error, 'noAuth')) {
    return new Refusal(403, 'you may not do that: log in as somebody whom the ACL names');
  }
  if (isClientError(error, 'badVersion')) {
    return new Refusal(409, 'somebody else has changed it meanwhile: look at it again');
  }
  if (isClientError(error, 'nodeExists')) return new Refusal(409, `${error.path} is there already`);
  if (isClientError(error, 'notEmpty')) {
    return new Refusal(409, `${error.path} has children: delete them first`);
  }
  if (isClientError(error, 'noNode')) return new Refusal(404, `there is no znode ${error.path}`);
  return isClientError(error) ? new Refusal(409, error.message) : error;
}
