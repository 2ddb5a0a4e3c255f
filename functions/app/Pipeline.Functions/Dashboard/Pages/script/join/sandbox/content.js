/** The bytes of a file or of standard output. Its capacity doubles, so appending takes linear time. */
export class Content {
  #buffer;

  constructor(bytes = new Uint8Array()) {
    this.#buffer = bytes;
    this.length = bytes.length;
  }

  get bytes() {
    return this.#buffer.subarray(0, this.length);
  }

  write(data, position) {
    if (position + data.length > this.length) this.resize(position + data.length);
    this.#buffer.set(data, position);
  }

  resize(length) {
    if (length < this.length) {
      this.#buffer = this.#buffer.slice(0, length);
    } else if (length > this.#buffer.length) {
      const larger = new Uint8Array(Math.max(length, 2 * this.length));
      larger.set(this.bytes);
      this.#buffer = larger;
    }
    this.length = length;
  }
}
