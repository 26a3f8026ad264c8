import type { ApiClient } from './api-client.ts';
import type { ClusterLink, LinkState } from './cluster-link.ts';

/** The context passed to every tab. */
export interface Parts {
  readonly link: ClusterLink;
  readonly api: ApiClient;
  readonly state: LinkState;
}
