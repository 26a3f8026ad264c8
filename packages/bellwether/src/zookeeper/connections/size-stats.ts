/** Sizes of messages in bytes; -1 before the first, as in ZooKeeper. */
export class SizeStats {
  last = -1;
  min = -1;
  max = -1;

  add(bytes: number): void {
    this.last = bytes;
    if (bytes > this.max) this.max = bytes;
    if (bytes < this.min || this.min < 0) this.min = bytes;
  }

  reset(): void {
    this.last = -1;
    this.min = -1;
    this.max = -1;
  }
}
