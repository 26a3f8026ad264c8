import { OpCode } from '@bellwether/protocol';

/** Observations that show how well a client would tolerate a move to another server. */
export class ClientTraits {
  /** It moves on request. */
  offersToMove = false;
  /** It has restored watches from an earlier connection, and so would do that again. */
  restoresWatches = false;
  /** It has set persistent watches; it may have removed them since. */
  hasPersistentWatches = false;

  /** addWatch, setWatches, or setWatches2, which clients use only for persistent watches. */
  onWatchRequest(opCode: number): void {
    if (opCode === OpCode.setWatches) this.restoresWatches = true;
    else this.hasPersistentWatches = true;
  }
}
