/** One instance of a service, as stored in its znode. */
export interface ServiceInstance {
  /** The name of the service. */
  readonly name: string;
  /** The id of this instance, unique within the service. */
  readonly id: string;
  readonly address: string;
  readonly port: number | null;
  readonly sslPort: number | null;
  /** Application-defined JSON data. */
  readonly payload: unknown;
  /** Registration time in ms since the Unix epoch. */
  readonly registrationTimeUTC: number;
  /** False if the instance is registered but should not receive calls. */
  readonly enabled: boolean;
}

/** Encodes an instance in the JSON format of Curator's service discovery. */
export function encodeInstance(instance: ServiceInstance): string {
  const { name, id, address, port, sslPort, payload, registrationTimeUTC, enabled } = instance;
  return JSON.stringify({
    name,
    id,
    address,
    port,
    sslPort,
    payload,
    registrationTimeUTC,
    serviceType: 'DYNAMIC',
    uriSpec: null,
    enabled,
  });
}

/** Returns undefined for malformed data, so that one bad znode does not hide the others. */
export function decodeInstance(data: Buffer): ServiceInstance | undefined {
  let json: Partial<Record<keyof ServiceInstance, unknown>>;
  try {
    json = JSON.parse(data.toString()) as typeof json;
  } catch {
    return undefined;
  }
  if (typeof json !== 'object' || json === null) return undefined;
  const { name, id, address, port, sslPort, payload, registrationTimeUTC, enabled } = json;
  if (typeof name !== 'string' || typeof id !== 'string') return undefined;
  return {
    name,
    id,
    address: typeof address === 'string' ? address : '',
    port: typeof port === 'number' ? port : null,
    sslPort: typeof sslPort === 'number' ? sslPort : null,
    payload: payload ?? null,
    registrationTimeUTC: typeof registrationTimeUTC === 'number' ? registrationTimeUTC : 0,
    enabled: enabled !== false,
  };
}
