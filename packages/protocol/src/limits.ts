import { violated } from './assert.ts';

/** ZooKeeper's default jute.maxbuffer, the largest frame that either side accepts: 1 MiB - 1. */
export const FRAME_BYTES_MAX_DEFAULT = 0xf_ffff;
/** Default initial capacity of a JuteWriter. */
export const WRITER_BYTES_INITIAL = 1024;
/** Default maximum capacity of a JuteWriter. */
export const WRITER_BYTES_MAX = 1024 * 1024 * 1024;
/** Length of a ZooKeeper session password. */
export const PASSWORD_BYTES = 16;

if (WRITER_BYTES_INITIAL >= FRAME_BYTES_MAX_DEFAULT) {
  violated('a writer starts smaller than a frame');
}
if (FRAME_BYTES_MAX_DEFAULT >= WRITER_BYTES_MAX) {
  violated('a writer can hold many frames');
}
