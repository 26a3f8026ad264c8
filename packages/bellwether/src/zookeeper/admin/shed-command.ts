/* `shed_connections` of ZooKeeper 3.10: POST {"percentage": 25}. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Refusal } from '../../common/refusal.ts';
import type { AdminServerParts } from '../../node/admin/admin-server.ts';
import { ADMIN_LIMITS } from '../../node/admin/limits.ts';
import { refusalOf, whyNoChanges } from '../../node/admin/transfer-command.ts';
import { jsonIn } from '../../node/http/json-body.ts';
import { sendJson } from '../../node/http/respond.ts';
import { NOT_SERVING, SHED } from './admin-commands.ts';
import { callerOf, isSuperUser } from './caller.ts';

export const SHED_NAMES: readonly string[] = [SHED, 'shed'];

/** Never rejects. */
export async function serveShed(
  parts: AdminServerParts,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { control, inspection, log, audit } = parts;
  const caller = callerOf(request, inspection.settings);
  const by = caller.address;
  try {
    admit(request, parts);
    const percentage = percentageIn(await jsonIn(request, ADMIN_LIMITS.shedBytesMax));
    // As in ZooKeeper, that is no failure of HTTP.
    if (inspection.mode === undefined) throw new Refusal(200, NOT_SERVING);
    const sentAway = control.shed(percentage);
    log.event('connectionsShed', 'asked to shed connections', { by, percentage, sentAway });
    audit?.onAdminCommand(caller, SHED, 'success');
    const fields = { connections_shed: sentAway, percentage_requested: percentage };
    sendJson(response, 200, { command: SHED, error: null, ...fields });
  } catch (error) {
    audit?.onAdminCommand(caller, SHED, 'failure');
    response.setHeader('Allow', 'POST');
    const status = error instanceof Refusal ? error.httpStatus : 500;
    sendJson(response, status, { command: SHED, error: (error as Error).message });
  }
}

/** Scripts for ZooKeeper send `Authorization: digest`, which no browser adds by itself: that shows it is meant. */
function admit(request: IncomingMessage, { inspection: { settings } }: AdminServerParts): void {
  if (request.method !== 'POST') throw new Refusal(405, 'a change is asked for with POST');
  const isMeant =
    /^digest \S+:/i.test(request.headers.authorization ?? '') &&
    isSuperUser(callerOf(request, settings));
  const reason = isMeant ? whyNoChanges(request, settings) : refusalOf(request, settings);
  if (reason !== undefined) throw new Refusal(403, reason);
}

function percentageIn(body: unknown): number {
  const { percentage } = (body ?? {}) as { readonly percentage?: unknown };
  const text = typeof percentage === 'string' ? percentage : JSON.stringify(percentage);
  if (/^\d{1,3}$/.test(text) && Number(text) <= 100) return Number(text);
  throw new Refusal(400, 'send a whole number from 0 to 100, as in {"percentage": 25}');
}
