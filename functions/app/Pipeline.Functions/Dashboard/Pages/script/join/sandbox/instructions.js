// Decodes WebAssembly's binary format, as far as the server's PortableModule lets modules through to browsers.

/** Added to the opcodes that follow the prefix of SIMD. */
export const VECTOR = 0xfd00;

const within = (value, first, last) => value >= first && value <= last;

const unsupported = opcode => new Error(`The module uses the instruction 0x${opcode.toString(16)}, which this page does not run.`);

export class Reader {
  position = 0;

  constructor(bytes) {
    this.bytes = bytes;
  }

  get isAtEnd() {
    return this.position >= this.bytes.length;
  }

  byte() {
    if (this.isAtEnd) throw new Error("The module is truncated.");
    return this.bytes[this.position++];
  }

  take(count) {
    this.position += count;
    return this.bytes.subarray(this.position - count, this.position);
  }

  /** An unsigned LEB128 integer. It also skips a signed one. */
  integer() {
    for (let value = 0, weight = 1; ; weight *= 0x80) {
      const next = this.byte();
      value += (next & 0x7f) * weight;
      if (next < 0x80) return value;
    }
  }

  /** Bytes that follow their length. */
  sized() {
    return this.take(this.integer());
  }

  vector(readElement) {
    return Array.from({ length: this.integer() }, readElement);
  }

  /** Moves past an instruction, and returns its opcode. */
  instruction() {
    const opcode = this.byte();
    if (opcode === 0xfd) return VECTOR + this.#vectorInstruction();
    if (opcode === 0x43) this.take(4);
    else if (opcode === 0x44) this.take(8);
    else this.#skipIntegers(this.#immediatesOf(opcode));
    return opcode;
  }

  #skipIntegers(count) {
    for (let skipped = 0; skipped < count; skipped++) this.integer();
  }

  #immediatesOf(opcode) {
    if (within(opcode, 0x20, 0x24) || within(opcode, 0x3f, 0x42)) return 1; // variables, the memory's size, constants
    if (within(opcode, 0x45, 0xc4) || [0x00, 0x01, 0x05, 0x0b, 0x0f, 0x1a, 0x1b].includes(opcode)) return 0;
    if (within(opcode, 0x28, 0x3e) || opcode === 0x11) return 2; // loads, stores, call_indirect
    if ([0x02, 0x03, 0x04, 0x0c, 0x0d, 0x10].includes(opcode)) return 1; // blocks, branches, call
    if (opcode === 0x0e) return this.integer() + 1; // br_table
    if (opcode === 0x1c) return this.integer(); // select with types
    if (opcode === 0xfc) return this.#bulkImmediates();
    throw unsupported(opcode);
  }

  #bulkImmediates() {
    const opcode = this.integer();
    if (opcode <= 7) return 0; // saturating conversions
    if (opcode === 9 || opcode === 11) return 1; // data.drop, memory.fill
    if (opcode === 8 || opcode === 10) return 2; // memory.init, memory.copy
    throw unsupported(0xfc00 + opcode);
  }

  #vectorInstruction() {
    const opcode = this.integer();
    if (opcode > 0xff) throw new Error("The module uses relaxed SIMD, which this page does not run.");
    if (opcode <= 0x0b || within(opcode, 0x54, 0x5d)) this.#skipIntegers(2); // loads, stores
    if (opcode === 0x0c || opcode === 0x0d) this.take(16); // v128.const, i8x16.shuffle
    if (within(opcode, 0x15, 0x22) || within(opcode, 0x54, 0x5b)) this.byte(); // a lane
    return opcode;
  }
}
