// Standard input, output and error, as descriptors of the WASI library.

import { Fd } from "../../vendor/wasi/fd.js";
import * as wasi from "../../vendor/wasi/wasi_defs.js";
import { fromUtf8 } from "../bytes.js";
import { Content } from "./content.js";
import { ModuleFailure, byteSize } from "./failure.js";
import { struct } from "./memory.js";

const MAX_LAST_WORDS = 300;
const PROGRESS = /^progress \s*([+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?)\s*$/;

// A program reads shorter input at one go, which says nothing of its progress.
const LONG_INPUT = 1 << 16;

class Stream extends Fd {
  /** The C library takes a character device for a terminal. WASI has no type for pipes, so those are of unknown type. */
  type = wasi.FILETYPE_UNKNOWN;

  constructor(rights) {
    super();
    this.rights = rights;
  }

  /** The error of reading or writing, by the right that it needs; 0 if it is allowed. */
  transferError(right) {
    return right === this.rights ? wasi.ERRNO_SUCCESS : wasi.ERRNO_BADF;
  }

  fd_fdstat_get() {
    return { ret: 0, fdstat: struct(this.type, this.rights, 0) };
  }

  fd_filestat_get() {
    return { ret: 0, filestat: struct(0, 0, this.type, 1, 0, 0, 0, 0) };
  }

  fd_seek() {
    return { ret: wasi.ERRNO_SPIPE };
  }
}

export class StandardInput extends Stream {
  #bytes;
  #onProgress;
  #position = 0;

  constructor(bytes, onProgress) {
    super(wasi.RIGHTS_FD_READ);
    this.#bytes = bytes;
    this.#onProgress = onProgress;
  }

  fd_read(size) {
    const data = this.#bytes.subarray(this.#position, this.#position + size);
    this.#position += data.length;
    if (this.#bytes.length > LONG_INPUT) this.#onProgress(this.#position / this.#bytes.length);
    return { ret: 0, data };
  }
}

export class StandardOutput extends Stream {
  content = new Content();
  #maxBytes;

  constructor(maxBytes) {
    super(wasi.RIGHTS_FD_WRITE);
    this.#maxBytes = maxBytes;
  }

  fd_write(data) {
    if (this.content.length + data.length > this.#maxBytes) {
      throw new ModuleFailure(`The module exceeded its maxResultSize of ${byteSize(this.#maxBytes)}.`);
    }
    this.content.write(data, this.content.length);
    return { ret: 0, nwritten: data.length };
  }
}

export class StandardError extends Stream {
  hasReportedProgress = false;
  #onProgress;
  #words = "";
  #line = "";

  constructor(onProgress) {
    super(wasi.RIGHTS_FD_WRITE);
    this.#onProgress = onProgress;
  }

  /** The end of the output, as a sentence to add to a failure. */
  get lastWords() {
    const words = (this.#words + this.#line).trim();
    return words && ` Last output: ${words.replace(/\p{Cc}/gu, " ")}`;
  }

  fd_write(data) {
    const lines = (this.#line + fromUtf8(data.subarray(-MAX_LAST_WORDS))).split("\n");
    this.#line = lines.pop().slice(-MAX_LAST_WORDS);
    for (const line of lines) this.#endLine(line);
    return { ret: 0, nwritten: data.length };
  }

  #endLine(line) {
    const progress = PROGRESS.exec(line);
    if (progress) {
      this.hasReportedProgress = true;
      this.#onProgress(Math.min(1, Math.max(0, Number(progress[1]))));
    } else {
      this.#words = `${this.#words}${line}\n`.slice(-MAX_LAST_WORDS);
    }
  }
}
