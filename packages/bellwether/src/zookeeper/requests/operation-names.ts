import { OpCode } from '@bellwether/protocol';
import { readOperation } from './reads.ts';

/** ZooKeeper's names for a connection's last operation. Reads define their own. */
const NAMES: ReadonlyMap<number, string> = new Map<number, string>([
  [OpCode.ping, 'PING'],
  [OpCode.createSession, 'SESS'],
  [OpCode.multi, 'MULT'],
  [OpCode.create, 'CREA'],
  [OpCode.create2, 'CREA'],
  [OpCode.createTTL, 'CREA'],
  [OpCode.createContainer, 'CREA'],
  [OpCode.delete, 'DELE'],
  [OpCode.deleteContainer, 'DELE'],
  [OpCode.setData, 'SETD'],
  [OpCode.reconfig, 'RECO'],
  [OpCode.setACL, 'SETA'],
  [OpCode.closeSession, 'CLOS'],
  [OpCode.sync, 'SYNC'],
  [OpCode.check, 'CHEC'],
]);

/** `NA` for an operation without a name, and before the first one. */
export function operationName(opCode: number | undefined): string {
  if (opCode === undefined) return 'NA';
  return readOperation(opCode)?.name ?? NAMES.get(opCode) ?? 'NA';
}
