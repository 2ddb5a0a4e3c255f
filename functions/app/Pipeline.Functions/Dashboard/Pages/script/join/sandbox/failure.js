// Failures that every host sees alike. They have the native client's words, because equal failures form a quorum.

const UNITS = ["B", "KB", "MB", "GB", "TB"];

export class ModuleFailure extends Error {}

/** As ByteSize.Format writes it. */
export function byteSize(bytes) {
  let [value, unit] = [bytes, 0];
  for (; value >= 1024 && unit < UNITS.length - 1; unit++) value /= 1024;
  return `${value.toFixed(unit === 0 || value >= 100 ? 0 : 1)} ${UNITS[unit]}`;
}
