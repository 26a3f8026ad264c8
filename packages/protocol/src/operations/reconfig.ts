import type { JuteReader } from '../jute-reader.ts';
import type { JuteWriter } from '../jute-writer.ts';

/**
 * class ReconfigRequest { ustring joiningServers; ustring leavingServers; ustring newMembers; long
 * curConfigId; }; the response is that of getData for the configuration.
 */
export interface ReconfigRequest {
  /** Comma-separated `server.N=...` entries. Either this or `newMembers` is null. */
  readonly joiningServers: string | null;
  /** Comma-separated server ids. */
  readonly leavingServers: string | null;
  /** The complete membership, comma-separated; null for an incremental change. */
  readonly newMembers: string | null;
  /** The expected configuration version; -1 matches any. */
  readonly curConfigId: number;
}

export function readReconfigRequest(reader: JuteReader): ReconfigRequest {
  const joiningServers = reader.readString();
  const leavingServers = reader.readString();
  const newMembers = reader.readString();
  return { joiningServers, leavingServers, newMembers, curConfigId: reader.readLong() };
}

export function writeReconfigRequest(writer: JuteWriter, request: ReconfigRequest): void {
  writer.writeString(request.joiningServers);
  writer.writeString(request.leavingServers);
  writer.writeString(request.newMembers);
  writer.writeLong(request.curConfigId);
}
