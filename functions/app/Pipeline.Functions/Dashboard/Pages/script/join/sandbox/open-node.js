// An open file or folder of the disk, as a descriptor of the WASI library.

import { Fd } from "../../vendor/wasi/fd.js";
import * as wasi from "../../vendor/wasi/wasi_defs.js";
import { concat, int64s, utf8 } from "../bytes.js";
import { Folder } from "./disk.js";
import { struct } from "./memory.js";

const ALL_RIGHTS = (1 << 28) - 1;
export const READ_AND_WRITE = wasi.RIGHTS_FD_READ | wasi.RIGHTS_FD_WRITE;

export class OpenNode extends Fd {
  #disk;
  #rights;
  #flags;
  #position = 0n;
  #names = null;

  constructor(disk, node, rights, flags) {
    super();
    this.node = node;
    this.#disk = disk;
    this.#rights = (ALL_RIGHTS & ~READ_AND_WRITE) | rights;
    this.fd_fdstat_set_flags(flags);
    node.opened++;
  }

  /** The error of reading or writing, by the right that it needs; 0 if it is allowed. */
  transferError(right, offset) {
    if (this.node instanceof Folder) return wasi.ERRNO_ISDIR;
    if (offset < 0) return wasi.ERRNO_INVAL;
    return this.#rights & right ? wasi.ERRNO_SUCCESS : wasi.ERRNO_BADF;
  }

  /** Fills a buffer with a folder's entries, and returns their length. Names are fixed at the start, as programs delete while they list. */
  list(cookie, buffer) {
    if (cookie === 0n || !this.#names) this.#names = this.node.names;
    let used = 0;
    for (let index = Math.max(0, Number(cookie)); index < this.#names.length && used < buffer.length; index++) {
      const [child, name] = [this.node.find(this.#names[index]), utf8(this.#names[index])];
      if (!child) continue;
      const entry = concat([int64s(index + 1, child.inode, name.length + child.type * 2 ** 32), name]).subarray(0, buffer.length - used);
      buffer.set(entry, used);
      used += entry.length;
    }
    return used;
  }

  fd_close() {
    this.node.opened--;
    this.#disk.release(this.node);
    return wasi.ERRNO_SUCCESS;
  }

  fd_fdstat_get() {
    return { ret: 0, fdstat: struct(this.node.type | this.#flags << 16, this.#rights, ALL_RIGHTS) };
  }

  fd_fdstat_set_flags(flags) {
    this.#flags = flags & wasi.FDFLAGS_APPEND;
    return wasi.ERRNO_SUCCESS;
  }

  fd_filestat_get() {
    return { ret: 0, filestat: this.node.stat };
  }

  fd_filestat_set_size(size) {
    if (!(this.#rights & wasi.RIGHTS_FD_WRITE) || size < 0) return wasi.ERRNO_INVAL;
    this.#disk.resize(this.node, Number(size));
    return wasi.ERRNO_SUCCESS;
  }

  fd_pread(size, offset) {
    return { ret: 0, data: this.node.content.bytes.subarray(Number(offset), Number(offset) + size) };
  }

  fd_pwrite(data, offset) {
    if (data.length > 0) {
      this.#disk.resize(this.node, Math.max(this.node.size, Number(offset) + data.length));
      this.node.content.write(data, Number(offset));
    }
    return { ret: 0, nwritten: data.length };
  }

  fd_read(size) {
    const read = this.fd_pread(size, this.#position);
    this.#position += BigInt(read.data.length);
    return read;
  }

  fd_write(data) {
    const position = this.#flags & wasi.FDFLAGS_APPEND ? BigInt(this.node.size) : this.#position;
    this.#position = position + BigInt(data.length);
    return this.fd_pwrite(data, position);
  }

  fd_seek(distance, whence) {
    const origin = [0n, this.#position, BigInt(this.node.size)][whence];
    const offset = origin === undefined ? -1n : BigInt.asIntN(64, origin + distance);
    if (offset < 0) return { ret: wasi.ERRNO_INVAL };
    this.#position = offset;
    return { ret: 0, offset };
  }
}
