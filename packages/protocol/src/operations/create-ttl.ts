import type { JuteReader } from '../jute-reader.ts';
import type { JuteWriter } from '../jute-writer.ts';
import { readCreateRequest, writeCreateRequest, type CreateRequest } from './create.ts';

/**
 * The response is the same as for create2.
 *
 * class CreateTTLRequest { ustring path; buffer data; vector<ACL> acl; int flags; long ttl; }
 */
export interface CreateTtlRequest extends CreateRequest {
  /** Lifetime of the znode while it is unmodified and childless. */
  readonly ttlMs: number;
}

export function readCreateTtlRequest(reader: JuteReader): CreateTtlRequest {
  const request = readCreateRequest(reader);
  return { ...request, ttlMs: reader.readLong() };
}

export function writeCreateTtlRequest(writer: JuteWriter, request: CreateTtlRequest): void {
  writeCreateRequest(writer, request);
  writer.writeLong(request.ttlMs);
}
