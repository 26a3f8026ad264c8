import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { nameIn } from '../../node/http/origin-rule.ts';
import type { Inspection } from '../reports/inspection.ts';
import type { ClusterWatch, PagesAddress } from '../../node/dashboard/cluster-watch.ts';

/**
 * The dashboards of this cluster's nodes: the only pages that may make cross-origin requests here.
 */
export class OwnPages {
  readonly #inspection: Inspection;
  readonly #cluster: ClusterWatch;

  constructor(inspection: Inspection, cluster: ClusterWatch) {
    this.#inspection = inspection;
    this.#cluster = cluster;
  }

  /** The origins to which a page may connect in case this node fails. */
  fallbacks({ host = '' }: IncomingHttpHeaders): readonly string[] {
    const hosts = new Set([nameIn(host), ...this.#inspection.members.map((one) => one.host)]);
    // The policy's syntax has no IPv6 addresses.
    const others = [...hosts].filter((one) => /^[\w.-]+$/.test(one));
    return others.flatMap((one) => [`http://${one}:*`, `https://${one}:*`]);
  }

  /**
   * Whether a request comes from one of them. A page that is older than this node's run is unknown
   * until the other nodes are queried.
   */
  async hasSent({ headers }: IncomingMessage): Promise<boolean> {
    const { origin = '' } = headers;
    const ownName = nameIn(headers.host ?? '');
    if (!URL.canParse(origin)) return false;
    const { host, port, protocol } = new URL(origin);
    const fromPort = Number(port) || (protocol === 'https:' ? 443 : 80);
    const isAmong = (pages: readonly PagesAddress[]): boolean =>
      pages.some((one) => one.port === fromPort && isSame(nameIn(host), one.host, ownName));
    if (isAmong(this.#cluster.pages)) return true;
    await this.#cluster.look();
    return isAmong(this.#cluster.pages);
  }
}

/** Whether a page's host is the one that the cluster knows, or the one under which this node was reached. */
function isSame(from: string, known: string, ownName: string): boolean {
  return from === known || from === ownName || (isLoopback(from) && isLoopback(known));
}

function isLoopback(name: string): boolean {
  return name === 'localhost' || name === '::1' || /^127\.[\d.]+$/.test(name);
}
