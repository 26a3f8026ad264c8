import type { JuteReader } from '../jute-reader.ts';
import type { JuteWriter } from '../jute-writer.ts';
import { readStat, writeStat, type Stat } from '../stat.ts';

/**
 * The response to create2, createContainer and createTTL.
 *
 * class Create2Response { ustring path; Stat stat; }
 */
export interface Create2Response {
  readonly path: string;
  readonly stat: Stat;
}

export function readCreate2Response(reader: JuteReader): Create2Response {
  const path = reader.readPresentString();
  return { path, stat: readStat(reader) };
}

export function writeCreate2Response(writer: JuteWriter, path: string, stat: Stat): void {
  writer.writeString(path);
  writeStat(writer, stat);
}
