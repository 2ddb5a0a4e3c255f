// What this browser can offer.

const MB = 2 ** 20;
const DEFAULT_MEMORY_BOUND = 256 * MB;
const MAX_MEMORY_BOUND = 1024 * MB;
const MAX_DISK_BOUND = 512 * MB;

// Only Chromium tells the device's memory.
const ASSUMED_GIGABYTES = 4;

// The server uses it only until it has timed the host's first result.
const ASSUMED_FLOPS = 2e9;

// (module (type (func (result v128)))). SIMD is the newest feature that the server lets through.
const SIMD_PROBE = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0, 1, 5, 1, 0x60, 0, 1, 0x7b);

const offeredMemory = () => (navigator.deviceMemory ?? ASSUMED_GIGABYTES) * 1024 * MB / 2;

/** Why this browser cannot compute; null if it can. */
export function obstacle() {
  if (!isSecureContext) return "Browsers check signatures only on HTTPS pages. Ask the project's operator for an https address.";
  if (!navigator.cookieEnabled) return "Allow this site to store data, so that it can remember your account.";
  const isRecent = globalThis.WebAssembly?.validate(SIMD_PROBE) && navigator.locks && AbortSignal.any;
  return isRecent ? null : "This browser is too old to compute, or has WebAssembly turned off.";
}

/** As many cores as have room for a work unit with the default bound. */
export const maxCores = () => Math.max(1, Math.min(navigator.hardwareConcurrency, Math.floor(offeredMemory() / DEFAULT_MEMORY_BOUND)));

/** The host's details for the server. Memory and disk are those of one task. */
export const hostFacts = cores => ({
  cores,
  memoryBytes: Math.min(MAX_MEMORY_BOUND, Math.floor(offeredMemory() / cores)),
  diskBytes: MAX_DISK_BOUND,
  flopsPerSecond: ASSUMED_FLOPS,
  platform: "browser",
  clientVersion: "1",
});
