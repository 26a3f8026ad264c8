import type { Leadership } from '@bellwether/cluster';

/** The part of its report that a node sends to `bellwether dev`. `leaderId` is a server id. */
export interface ChildReport extends Leadership {
  readonly type: 'report';
  readonly clientAddress: { readonly address: string; readonly port: number };
  readonly appliedIndex: number;
  readonly zxid?: number;
  readonly sessions: number;
}

/** The fields come from our own program and are not validated. */
export function isChildReport(message: unknown): message is ChildReport {
  return typeof message === 'object' && message !== null && 'type' in message
    ? message.type === 'report'
    : false;
}
