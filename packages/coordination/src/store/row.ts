import type { AclList, AclTable } from '../acl-table.ts';
import { PERSISTENT, type ZnodeKind } from '../znode-kind.ts';
import { NO_DATA, type DataPlace } from './data-store.ts';
import {
  ANNEX_BYTES,
  AnnexNumber,
  AnnexWord,
  FREE_ROW,
  PATH_LENGTH_MASK,
  RowNumber,
  RowWord,
  SHORT_ANNEX_BYTES,
  type ZnodeId,
} from './layout.ts';
import type { Paths } from './paths.ts';
import { NO_SLOT, offsetOf, type Page, type Slab, type Slot } from './slab.ts';

/** The parts of the ZnodeStore that a row uses. */
export interface RowStore {
  readonly rows: Slab;
  readonly annexes: Slab;
  readonly acls: AclTable;
  readonly paths: Paths;
  readonly czxidMax: number;
}

/**
 * Reads and writes a znode's fields in place (see layout.ts). Every lookup creates a new object, so
 * compare and remember znodes by `id`. Do not use it after its znode is released.
 */
export class Row<Store extends RowStore = RowStore> implements DataPlace {
  // Declared only, because a defined field would be written twice.
  declare readonly store: Store;
  declare readonly id: ZnodeId;
  declare readonly page: Page;
  declare readonly offset: number;
  declare private knownPath: string | undefined;

  constructor(store: Store, id: ZnodeId, path: string | undefined) {
    this.store = store;
    this.id = id;
    this.page = store.rows.pageOf(id);
    this.offset = offsetOf(id);
    this.knownPath = path;
  }

  /** Initializes a row that so far holds only its path. */
  begin(acl: AclList, zxid: number, timeMs: number): void {
    const { numbers, words } = this.page;
    const number = this.offset >> 3;
    const word = this.offset >> 2;
    numbers[number + RowNumber.czxid] = zxid;
    numbers[number + RowNumber.ctime] = timeMs;
    words[word + RowWord.snapshotNumber] = 0;
    words[word + RowWord.next] = words[word + RowWord.previous] = NO_SLOT;
    words[word + RowWord.annex] = words[word + RowWord.dataSlot] = NO_SLOT;
    words[word + RowWord.acl] = acl.id;
    words[word + RowWord.lengths]! |= NO_DATA << 16;
  }

  /** Clears everything but the path. */
  end(): void {
    this.replaceAnnex(NO_SLOT);
    this.setWord(RowWord.acl, FREE_ROW);
    this.dataCode = NO_DATA;
  }

  get path(): string {
    return (this.knownPath ??= this.store.paths.of(this.id, 0));
  }

  /** The length of the path in the row; 0 if it is stored as a string. */
  get bytesOfPath(): number {
    return this.word(RowWord.lengths) & PATH_LENGTH_MASK;
  }

  get czxid(): number {
    return this.page.numbers[(this.offset >> 3) + RowNumber.czxid]!;
  }

  get ctime(): number {
    return this.page.numbers[(this.offset >> 3) + RowNumber.ctime]!;
  }

  get mzxid(): number {
    return this.annex === NO_SLOT ? this.czxid : this.annexNumber(AnnexNumber.mzxid);
  }

  get mtime(): number {
    return this.annex === NO_SLOT ? this.ctime : this.annexNumber(AnnexNumber.mtime);
  }

  get version(): number {
    const annex = Math.abs(this.annex);
    if (annex === NO_SLOT) return 0;
    return this.store.annexes.pageOf(annex).words[(offsetOf(annex) >> 2) + AnnexWord.version]!;
  }

  /** Records a change of the data. */
  setModified(version: number, mzxid: number, mtime: number): void {
    if (this.annex === NO_SLOT) {
      if (version === 0 && mzxid === this.czxid && mtime === this.ctime) return;
      this.setWord(RowWord.annex, -this.store.annexes.take(SHORT_ANNEX_BYTES));
    }
    const annex = Math.abs(this.annex);
    const { numbers, words } = this.store.annexes.pageOf(annex);
    const at = offsetOf(annex) >> 3;
    numbers[at + AnnexNumber.mzxid] = mzxid;
    numbers[at + AnnexNumber.mtime] = mtime;
    words[2 * at + AnnexWord.version] = version;
  }

  get acl(): AclList {
    return this.store.acls.at(this.word(RowWord.acl));
  }

  set acl(value: AclList) {
    this.setWord(RowWord.acl, value.id);
  }

  /** The number of the last snapshot that included this znode or does not need it. */
  get snapshotNumber(): number {
    return this.word(RowWord.snapshotNumber);
  }

  set snapshotNumber(value: number) {
    this.setWord(RowWord.snapshotNumber, value);
  }

  get dataSlot(): number {
    return this.word(RowWord.dataSlot);
  }

  set dataSlot(value: number) {
    this.setWord(RowWord.dataSlot, value);
  }

  get dataCode(): number {
    return this.word(RowWord.lengths) >> 16;
  }

  set dataCode(value: number) {
    this.setWord(RowWord.lengths, (value << 16) | (this.word(RowWord.lengths) & PATH_LENGTH_MASK));
  }

  get kind(): ZnodeKind {
    return this.annex <= NO_SLOT ? PERSISTENT : this.annexNumber(AnnexNumber.kind);
  }

  set kind(value: ZnodeKind) {
    if (value !== this.kind) this.setAnnexNumber(AnnexNumber.kind, value);
  }

  get pzxid(): number {
    return this.annex <= NO_SLOT ? this.czxid : this.annexNumber(AnnexNumber.pzxid);
  }

  set pzxid(value: number) {
    if (value !== this.pzxid) this.setAnnexNumber(AnnexNumber.pzxid, value);
  }

  /** Children ever created: ZooKeeper's internal cversion, which numbers sequential children. */
  get childrenCreated(): number {
    return this.annex <= NO_SLOT ? 0 : this.annexNumber(AnnexNumber.childrenCreated);
  }

  set childrenCreated(value: number) {
    if (value !== this.childrenCreated) this.setAnnexNumber(AnnexNumber.childrenCreated, value);
  }

  get aversion(): number {
    return this.annexWord(AnnexWord.aversion);
  }

  set aversion(value: number) {
    this.setAnnexWord(AnnexWord.aversion, value);
  }

  get firstChild(): number {
    return this.annexWord(AnnexWord.firstChild);
  }

  set firstChild(value: number) {
    this.setAnnexWord(AnnexWord.firstChild, value);
  }

  get numChildren(): number {
    return this.annexWord(AnnexWord.numChildren);
  }

  set numChildren(value: number) {
    this.setAnnexWord(AnnexWord.numChildren, value);
  }

  /** Records the creation of a child. */
  onChildCreated(zxid: number): void {
    const annex = this.fullAnnex();
    const { numbers } = this.store.annexes.pageOf(annex);
    numbers[(offsetOf(annex) >> 3) + AnnexNumber.childrenCreated]!++;
    numbers[(offsetOf(annex) >> 3) + AnnexNumber.pzxid] = zxid;
  }

  /** Counts a new child. Returns the first child, which is `child` if there was none. */
  countChild(child: ZnodeId): ZnodeId {
    const annex = this.fullAnnex();
    const { words } = this.store.annexes.pageOf(annex);
    const at = offsetOf(annex) >> 2;
    words[at + AnnexWord.numChildren]!++;
    return (words[at + AnnexWord.firstChild] ||= child);
  }

  private word(field: number): number {
    return this.page.words[(this.offset >> 2) + field]!;
  }

  private setWord(field: number, value: number): void {
    this.page.words[(this.offset >> 2) + field] = value;
  }

  private get annex(): Slot {
    return this.word(RowWord.annex);
  }

  private annexNumber(field: number): number {
    const annex = Math.abs(this.annex);
    return this.store.annexes.pageOf(annex).numbers[(offsetOf(annex) >> 3) + field]!;
  }

  private setAnnexNumber(field: number, value: number): void {
    const annex = this.fullAnnex();
    this.store.annexes.pageOf(annex).numbers[(offsetOf(annex) >> 3) + field] = value;
  }

  private annexWord(field: number): number {
    const { annex } = this;
    if (annex <= NO_SLOT) return 0;
    return this.store.annexes.pageOf(annex).words[(offsetOf(annex) >> 2) + field]!;
  }

  private setAnnexWord(field: number, value: number): void {
    if (value === 0 && this.annex <= NO_SLOT) return;
    const annex = this.fullAnnex();
    this.store.annexes.pageOf(annex).words[(offsetOf(annex) >> 2) + field] = value;
  }

  private fullAnnex(): Slot {
    const { annex } = this;
    return annex > NO_SLOT ? annex : this.addFullAnnex();
  }

  private replaceAnnex(annex: Slot): void {
    if (this.annex !== NO_SLOT) this.store.annexes.free(Math.abs(this.annex));
    this.setWord(RowWord.annex, annex);
  }

  private addFullAnnex(): Slot {
    const { version, mzxid, mtime } = this;
    const annex = this.store.annexes.take(ANNEX_BYTES);
    const { words } = this.store.annexes.pageOf(annex);
    for (let at = 0; at < ANNEX_BYTES; at += 4) words[(offsetOf(annex) + at) >> 2] = 0;
    this.replaceAnnex(annex);
    this.setModified(version, mzxid, mtime);
    this.setAnnexNumber(AnnexNumber.pzxid, this.czxid);
    return annex;
  }
}
