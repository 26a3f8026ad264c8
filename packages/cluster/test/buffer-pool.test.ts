import { describe, expect, it } from 'vitest';
import { LIMITS } from '../src/shared/limits.ts';
import { isPooled, BufferPool } from '../src/shared/channel/buffer-pool.ts';

const { pooledBytesMin, pooledBytesKept } = LIMITS;

describe('buffers between the threads', () => {
  it('reuses a returned buffer for anything that fits', () => {
    const buffers = new BufferPool();
    const first = buffers.take(pooledBytesMin + 1);
    expect(isPooled(first.buffer)).toBe(true);
    buffers.giveBack([first.buffer as ArrayBuffer]);
    const second = buffers.take(2 * pooledBytesMin);
    expect(second.buffer).toBe(first.buffer);
    expect(second.length).toBe(2 * pooledBytesMin);
    expect(buffers.take(2 * pooledBytesMin).buffer).not.toBe(first.buffer);
  });

  it('gives a small batch its own buffer, which is not returned', () => {
    const { buffer } = new BufferPool().take(pooledBytesMin);
    expect(buffer.byteLength).toBe(pooledBytesMin);
    expect(isPooled(buffer)).toBe(false);
  });

  it('never provides a buffer that is too short', () => {
    const buffers = new BufferPool();
    buffers.giveBack([new ArrayBuffer(pooledBytesMin + 1000)]);
    expect(buffers.take(pooledBytesMin + 2000).length).toBe(pooledBytesMin + 2000);
  });

  it('keeps no more than a limit', () => {
    const buffers = new BufferPool();
    const size = 2 ** 20;
    for (let i = 0; i <= pooledBytesKept / size; i += 1) {
      buffers.giveBack([new ArrayBuffer(size)]);
    }
    expect(buffers.keptBytes).toBe(pooledBytesKept);
  });
});
