import { type JuteWriter, writeReplyHeader } from '@bellwether/protocol';

export function writeHeaderReply(
  output: JuteWriter,
  xid: number,
  zxid: number,
  error: number,
): void {
  const frame = output.beginFrame();
  writeReplyHeader(output, xid, zxid, error);
  output.endFrame(frame);
}
