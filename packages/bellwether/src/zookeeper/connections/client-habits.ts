import { OpCode } from '@bellwether/protocol';

/** What a client has shown on this connection of how it would bear going to another server. */
export class ClientHabits {
  /** It goes by itself when it is asked to. */
  offersToMove = false;
  /** It has brought watches from an earlier connection, and so would again. */
  restoresWatches = false;
  /** It has set persistent watches; it may have removed them since. */
  hasLastingWatches = false;

  /** addWatch, setWatches, or setWatches2, which clients use only for persistent watches. */
  onWatchRequest(opCode: number): void {
    if (opCode === OpCode.setWatches) this.restoresWatches = true;
    else this.hasLastingWatches = true;
  }
}
