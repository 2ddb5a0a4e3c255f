// Rewrites a verified module, to get what the native client gets from Wasmtime's options:
// - Arithmetic returns only the canonical NaN. Otherwise its sign depends on the processor, and printf shows "nan" or "-nan".
// - The memory grows up to the task's bound. If the browser denies less, the module traps, as it might go on to another result.

import { concat } from "../bytes.js";
import { Reader, VECTOR } from "./instructions.js";

const HEADER_BYTES = 8;
const PAGE_BYTES = 65_536;
const [TYPES, FUNCTIONS, MEMORIES, CODE] = [1, 3, 5, 10];
const [I32, F32, F64, V128] = [0x7f, 0x7d, 0x7c, 0x7b];
const [IF, EMPTY_BLOCK, END, DROP, SELECT, LOCAL_GET, LOCAL_TEE] = [0x04, 0x40, 0x0b, 0x1a, 0x1b, 0x20, 0x22];
const [MEMORY_SIZE, MEMORY_GROW, I32_CONST, F32_CONST, F64_CONST] = [0x3f, 0x40, 0x41, 0x43, 0x44];
const [I32_EQ, I32_LE_U, F32_EQ, F64_EQ, I32_SUB, I32_AND, I32_TRUNC_F32] = [0x46, 0x4d, 0x5b, 0x61, 0x6b, 0x71, 0xa8];
const [V128_CONST, F32X4_EQ, F64X2_EQ, V128_BITSELECT] = [0x0c, 0x41, 0x47, 0x52].map(opcode => [0xfd, opcode]);
const MINUS_ONE = 0x7f;
const NAN32 = [0, 0, 0xc0, 0x7f];
const NAN64 = [0, 0, 0, 0, 0, 0, 0xf8, 0x7f];

// Every function gets these locals after its own.
const SCRATCH_TYPES = [I32, I32, F32, F64, V128];

const range = (first, last) => Array.from({ length: last - first + 1 }, (_, index) => first + index);

// For each shape, the instructions that can return any NaN: rounding, sqrt, add, sub, mul, div, min, max, and demote or promote.
const SHAPES = [
  { type: F32, nan: [F32_CONST, ...NAN32], choose: [F32_EQ, SELECT], opcodes: [...range(0x8d, 0x97), 0xb6] },
  { type: F64, nan: [F64_CONST, ...NAN64], choose: [F64_EQ, SELECT], opcodes: [...range(0x9b, 0xa5), 0xbb] },
  {
    type: V128,
    nan: [...V128_CONST, ...NAN32, ...NAN32, ...NAN32, ...NAN32],
    choose: [...F32X4_EQ, ...V128_BITSELECT],
    opcodes: [...range(0x67, 0x6a), ...range(0xe3, 0xe9), 0x5e].map(opcode => VECTOR + opcode),
  },
  {
    type: V128,
    nan: [...V128_CONST, ...NAN64, ...NAN64],
    choose: [...F64X2_EQ, ...V128_BITSELECT],
    opcodes: [0x74, 0x75, 0x7a, 0x94, ...range(0xef, 0xf5), 0x5f].map(opcode => VECTOR + opcode),
  },
];
const SHAPE_BY_OPCODE = new Map(SHAPES.flatMap(shape => shape.opcodes.map(opcode => [opcode, shape])));

// The last byte's sign bit stays clear, so that it reads the same as a signed and as an unsigned LEB128.
const integer = value => value < 0x40 ? [value] : [value & 0x7f | 0x80, ...integer(value >>> 7)];

const sized = bytes => concat([integer(bytes.length), bytes]);

// x == x ? x : NaN
function canonicalize({ type, nan, choose }, scratch) {
  const value = integer(scratch + SCRATCH_TYPES.indexOf(type));
  return [LOCAL_TEE, ...value, ...nan, LOCAL_GET, ...value, LOCAL_GET, ...value, ...choose];
}

// The trap is a conversion of NaN, because the worker takes "unreachable" for the module's own failure.
function checkedGrow(maxPages, scratch) {
  const [pages, result] = [integer(scratch), integer(scratch + 1)];
  const hasFailed = [LOCAL_GET, ...result, I32_CONST, MINUS_ONE, I32_EQ];
  const isWithinBound = [LOCAL_GET, ...pages, I32_CONST, ...integer(maxPages), MEMORY_SIZE, 0, I32_SUB, I32_LE_U];
  const trap = [F32_CONST, ...NAN32, I32_TRUNC_F32, DROP];
  const grow = [LOCAL_TEE, ...pages, MEMORY_GROW, 0, LOCAL_TEE, ...result];
  return [...grow, ...hasFailed, ...isWithinBound, I32_AND, IF, EMPTY_BLOCK, ...trap, END];
}

function instrumentFunction(body, parameters, maxPages) {
  const code = new Reader(body);
  const ownLocals = code.vector(() => ({ count: code.integer(), type: code.byte() }));
  const scratch = ownLocals.reduce((sum, { count }) => sum + count, parameters);
  const locals = [...ownLocals, ...SCRATCH_TYPES.map(type => ({ count: 1, type }))];
  const parts = [integer(locals.length), locals.flatMap(({ count, type }) => [...integer(count), type])];
  let copied = code.position;
  while (!code.isAtEnd) {
    const start = code.position;
    const opcode = code.instruction();
    const shape = SHAPE_BY_OPCODE.get(opcode);
    if (shape) parts.push(body.subarray(copied, code.position), canonicalize(shape, scratch));
    else if (opcode === MEMORY_GROW) parts.push(body.subarray(copied, start), checkedGrow(maxPages, scratch));
    else continue;
    copied = code.position;
  }
  return concat([...parts, body.subarray(copied)]);
}

function readSections(bytes) {
  const [reader, sections] = [new Reader(bytes.subarray(HEADER_BYTES)), new Map()];
  while (!reader.isAtEnd) sections.set(reader.byte(), reader.sized());
  // Custom sections describe the code as it was.
  sections.delete(0);
  return sections;
}

function readVector(section, readElement) {
  const reader = new Reader(section ?? [0]);
  return reader.vector(() => readElement(reader));
}

function readLimits(reader) {
  const flags = reader.byte();
  if (flags > 1) throw new Error("The module has a shared or 64-bit memory.");
  return { initial: reader.integer(), max: flags === 1 ? reader.integer() : Infinity };
}

/** The module with canonical NaNs, and with at most `memoryBytes` of memory. */
export function instrument(bytes, memoryBytes) {
  const sections = readSections(bytes);
  const memories = readVector(sections.get(MEMORIES), readLimits);
  if (memories.length !== 1) throw new Error("The module must have one memory.");
  const maxPages = Math.min(memories[0].max, Math.floor(memoryBytes / PAGE_BYTES));
  if (memories[0].initial > maxPages) throw new Error("The module starts with more memory than its memoryBound.");
  sections.set(MEMORIES, [1, 1, ...integer(memories[0].initial), ...integer(maxPages)]);

  const types = readVector(sections.get(TYPES), type => ({ form: type.byte(), parameters: type.sized(), results: type.sized() }));
  const parameters = readVector(sections.get(FUNCTIONS), reader => types[reader.integer()].parameters.length);
  const bodies = readVector(sections.get(CODE), reader => reader.sized())
    .map((body, index) => sized(instrumentFunction(body, parameters[index], maxPages)));
  sections.set(CODE, concat([integer(bodies.length), ...bodies]));
  return concat([bytes.subarray(0, HEADER_BYTES), ...[...sections].flatMap(([id, content]) => [[id], sized(content)])]);
}
