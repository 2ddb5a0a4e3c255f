// Each engine has its own words for a trap. Those that do not depend on the device get Wasmtime's, so that all hosts fail alike.

// For each trap, the start of the message in Chromium, Firefox and Safari.
const TRAPS = [
  ["unreachable", /^unreachable/i],
  ["memory out of bounds", /^(memory access out of bounds|index out of bounds|out of bounds memory access)/i],
  ["integer division by zero", /^(divide by zero|remainder by zero|integer divide by zero|division by zero)/i],
];

/** Wasmtime's words for an error that a module has thrown; undefined if the error is another, or may depend on the device. */
export const trapOf = error =>
  error instanceof WebAssembly.RuntimeError ? TRAPS.find(([, words]) => words.test(error.message))?.[0] : undefined;
