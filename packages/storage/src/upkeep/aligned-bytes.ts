/** Direct I/O needs a buffer at a page boundary, and V8 maps whole pages for a resizable one. */
export function alignedBytes(length: number): Uint8Array {
  const memory: ArrayBuffer = Reflect.construct(ArrayBuffer, [length, { maxByteLength: length }]);
  return new Uint8Array(memory, 0, length);
}
