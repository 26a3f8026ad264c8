import type { LogIndex, NodeId, RequestId } from '@bellwether/raft';
import type { ZookeeperServerOptions } from '../../zookeeper/zookeeper-server-options.ts';
import { ZookeeperServer } from '../../zookeeper/zookeeper-server.ts';
import { isOfCatalogue, withCatalogue } from './catalogue-format.ts';
import { CatalogueLog } from './catalogue-log.ts';

/** The server of the group without a name: a tree like any other, and the catalogue of groups. */
export class UnnamedServer extends ZookeeperServer {
  readonly catalogueLog: CatalogueLog;
  /** Offered each message of a peer; returns whether it was one for the named groups. */
  onGroupsMessage: (from: NodeId, bytes: Uint8Array) => boolean = () => false;
  /** The same for the schedule of backups. */
  onScheduleMessage: (from: NodeId, bytes: Uint8Array) => boolean = () => false;

  constructor(options: ZookeeperServerOptions) {
    const catalogueLog = new CatalogueLog(options.consensus);
    super({ ...options, applyToCatalogue: (entry) => catalogueLog.apply(entry) });
    this.catalogueLog = catalogueLog;
  }

  override onReadIndex(requestId: RequestId, index: LogIndex): void {
    if (!this.catalogueLog.onReadIndex(requestId, index)) super.onReadIndex(requestId, index);
  }

  override onMessage(from: NodeId, bytes: Uint8Array): void {
    if (this.catalogueLog.onMessage(from, bytes) || this.onGroupsMessage(from, bytes)) return;
    if (!this.onScheduleMessage(from, bytes)) super.onMessage(from, bytes);
  }

  override beginSnapshot(): Iterator<Uint8Array> {
    return withCatalogue(this.catalogueLog.catalogue, super.beginSnapshot());
  }

  override onRestoreBegin(): void {
    this.catalogueLog.onRestoreBegin();
    super.onRestoreBegin();
  }

  override onRestoreChunk(chunk: Uint8Array): void {
    if (isOfCatalogue(chunk)) this.catalogueLog.onRestoreChunk(chunk);
    else super.onRestoreChunk(chunk);
  }

  override onRestoreEnd(appliedIndex: LogIndex): void {
    super.onRestoreEnd(appliedIndex);
    this.catalogueLog.onRestoreEnd();
  }
}
