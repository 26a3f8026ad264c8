import { isHost, type ListenConfig, PORT_MAX } from './addresses.ts';

/** A parsed `server.N` line. */
export interface ZooServer {
  readonly host: string;
  /** The quorum port: the one that other nodes connect to. */
  readonly port: number;
  /** ZooKeeper's election port, which Bellwether does not open. */
  readonly electionPort: number;
  readonly role: 'voter' | 'learner';
  /** The part after the semicolon; undefined if absent. */
  readonly clientAddress: string | undefined;
  readonly clientPort: number | undefined;
  /** The TLS client address, after a second semicolon (ZooKeeper 3.10). */
  readonly secureClient: ListenConfig | undefined;
  /** Further addresses of the same node, which are not used. */
  readonly otherAddresses: readonly string[];
}

/** A syntax error, worded to follow `server.N=...: `. */
export interface ZooServerError {
  readonly error: string;
}

const FORM = 'use host:port:port[:role][;[address:]clientPort]';
const ROLES: Readonly<Record<string, ZooServer['role']>> = {
  participant: 'voter',
  observer: 'learner',
};

/**
 * Parses `host:quorumPort:electionPort[:role][;[clientAddress:]clientPort]`. Several addresses may
 * be separated by `|`. IPv6 addresses need brackets.
 */
export function readZooServer(value: string): ZooServer | ZooServerError {
  const [servers = '', client, secure, ...more] = value.split(';');
  if (more.length > 0) return { error: `there are too many semicolons; ${FORM}` };
  const addresses = servers.split('|').map((address) => address.trim());
  const parsed = addresses.map(readAddress);
  const problem = parsed.find((address) => 'error' in address);
  if (problem) return problem;
  const first = parsed.find((address) => 'host' in address);
  const isEmpty = (part: string | undefined): boolean => part === undefined || part.trim() === '';
  // `;;1237` has only a TLS port.
  const hasClient = secure === undefined ? client !== undefined : !isEmpty(client);
  const clientPart = hasClient ? readClient(client ?? '') : NO_CLIENT;
  const securePart = isEmpty(secure) ? NO_CLIENT : readClient(secure ?? '');
  if (!first) return { error: FORM };
  if ('error' in clientPart) return clientPart;
  if ('error' in securePart) return securePart;
  const { clientAddress: address, clientPort: port } = securePart;
  const secureClient = port === undefined ? undefined : { address, port };
  return { ...first, ...clientPart, secureClient, otherAddresses: addresses.slice(1) };
}

/**
 * Matches an IPv6 address without brackets: hex groups with more colons than host:port:port:role.
 */
const UNBRACKETED = /^[\da-f]{0,4}:([\da-f]{0,4}:){3,}/i;

type ServerAddress = Pick<ZooServer, 'host' | 'port' | 'electionPort' | 'role'>;

function readAddress(text: string): ServerAddress | ZooServerError {
  const [host = '', port, electionPort, roleName, ...more] = splitAtColons(text);
  if (UNBRACKETED.test(text)) {
    return { error: `an IPv6 address needs brackets, as in [2001:db8::1]; ${FORM}` };
  }
  if (!isHost(host)) return { error: `"${host}" is not a host name or address; ${FORM}` };
  if (port === undefined || electionPort === undefined || more.length > 0) {
    return { error: `"${text}" has the wrong number of parts; ${FORM}` };
  }
  for (const digits of [port, electionPort]) {
    if (!isPort(digits, 1)) return { error: `"${digits}" is not a port (1 to ${PORT_MAX})` };
  }
  const role = ROLES[(roleName ?? 'participant').toLowerCase()];
  if (!role) return { error: `"${roleName}" is not a role; use participant or observer` };
  return { host, port: Number(port), electionPort: Number(electionPort), role };
}

type ClientPart = Pick<ZooServer, 'clientAddress' | 'clientPort'>;

const NO_CLIENT: ClientPart = { clientAddress: undefined, clientPort: undefined };

function readClient(text: string): ClientPart | ZooServerError {
  const parts = splitAtColons(text.trim());
  const port = parts.at(-1) ?? '';
  const address = parts.length > 1 ? parts[0] : undefined;
  if (parts.length > 2 || !isPort(port, 0)) {
    return { error: `";${text}" is not a client port; use ;2181 or ;address:2181` };
  }
  if (address !== undefined && !isHost(address)) {
    return { error: `"${address}" is not a valid client address` };
  }
  return { clientAddress: address, clientPort: Number(port) };
}

/** Splits at colons outside brackets, and strips the brackets of IPv6 addresses. */
function splitAtColons(text: string): string[] {
  const parts = text.match(/\[[^\]]*\]|[^:]+|(?<=:)(?=:|$)/g) ?? [];
  return parts.map((part) => part.replace(/^\[(.*)\]$/, '$1').trim());
}

function isPort(digits: string, min: number): boolean {
  return /^\d{1,5}$/.test(digits) && Number(digits) >= min && Number(digits) <= PORT_MAX;
}
