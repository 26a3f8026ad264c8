/** The server setups under which clients are recorded. */
export const SCENARIOS = ['operations', 'reconfig', 'sasl', 'read-only'] as const;
export type Scenario = (typeof SCENARIOS)[number];

export const CLIENTS = ['c', 'java', 'kazoo', 'node'] as const;
export type ClientName = (typeof CLIENTS)[number];

/** The client programs of a scenario. */
export const PROGRAMS: Readonly<Record<Scenario, readonly ClientName[]>> = {
  operations: CLIENTS,
  reconfig: ['c', 'java', 'kazoo'],
  sasl: ['java', 'kazoo'],
  'read-only': ['c', 'java', 'kazoo'],
};

/** Credentials shared by servers and clients in `reconfig` and `sasl`. */
export const SUPER_USER = 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=';
export const SASL_USER = { name: 'ann', password: 'secret' } as const;

/** The directory of a client's captures. */
export function directoryOf(client: ClientName, scenario: Scenario): string {
  return scenario === 'operations' ? client : `${client}-${scenario}`;
}
