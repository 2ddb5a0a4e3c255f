// A module's memory as its system calls see it. An address outside of it ends the module.

import { fromUtf8, int64s } from "../bytes.js";

/** A structure for the WASI library to write. Its own leave their padding as it was, where the native client writes zeros. */
export const struct = (...fields) => ({ write_bytes: (view, address) => new Uint8Array(view.buffer).set(int64s(...fields), address) });

export class Memory {
  #wasi;

  constructor(wasi) {
    this.#wasi = wasi;
  }

  get view() {
    return new DataView(this.#wasi.inst.exports.memory.buffer);
  }

  bytes(address, length) {
    return new Uint8Array(this.#wasi.inst.exports.memory.buffer, address, length);
  }

  text(address, length) {
    return fromUtf8(this.bytes(address, length));
  }

  setInt32(address, value) {
    this.view.setInt32(address, value, true);
  }

  setInt64(address, value) {
    this.view.setBigInt64(address, value, true);
  }

  /** Throws unless each buffer of an I/O vector lies in the memory. The library would shorten it. */
  checkBuffers(vector, count) {
    const { view } = this;
    for (let at = vector; at < vector + 8 * count; at += 8) this.bytes(view.getInt32(at, true), view.getInt32(at + 4, true));
  }
}
