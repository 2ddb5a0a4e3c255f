// All that a module can call. A call comes from the WASI library where that behaves as the native client's WasiCalls does, and is replaced
// where a module could tell them apart. A call that returns nothing has succeeded. All others, such as sockets and links, fail.

import WASI from "../../vendor/wasi/wasi.js";
import * as wasi from "../../vendor/wasi/wasi_defs.js";
import { utf8 } from "../bytes.js";
import { clockCalls, randomCalls } from "./determinism.js";
import { Disk, inputsOf, nameOf } from "./disk.js";
import { fileCalls } from "./file-calls.js";
import { Memory } from "./memory.js";
import { StandardError, StandardInput, StandardOutput } from "./streams.js";

function processCalls({ library, memory }, args) {
  const { args_get, environ_get, environ_sizes_get, proc_exit, sched_yield } = library;
  return {
    args_get, environ_get, environ_sizes_get, proc_exit, sched_yield,
    // The library counts characters instead of bytes.
    args_sizes_get(count, size) {
      memory.setInt32(count, args.length);
      memory.setInt32(size, args.reduce((sum, argument) => sum + utf8(argument).length + 1, 0));
    },
  };
}

// Errors are found before the library is called, because it would write a result even then.
function streamCalls({ library, fds, memory }) {
  const onOpen = call => (fd, ...rest) => fds[fd] ? call(fd, ...rest) : wasi.ERRNO_BADF;
  const transfer = (right, call) => onOpen((fd, vector, count, result) =>
    fds[fd].transferError(right) || memory.checkBuffers(vector, count) || call(fd, vector, count, result));
  return {
    fd_read: transfer(wasi.RIGHTS_FD_READ, library.fd_read),
    fd_write: transfer(wasi.RIGHTS_FD_WRITE, library.fd_write),
    fd_fdstat_get: library.fd_fdstat_get,
    fd_close: onOpen(() => wasi.ERRNO_SUCCESS),
    fd_prestat_get: () => wasi.ERRNO_BADF,
    fd_seek: onOpen((fd, distance, whence, result) => {
      const { ret, offset } = fds[fd].fd_seek(distance, whence);
      return ret || memory.setInt64(result, offset);
    }),
  };
}

/** Instantiates a module for a task. `start()` runs it, and returns its exit code. */
export async function createProcess(module, task, onProgress) {
  const { assignment, unit } = task;
  const stderr = new StandardError(onProgress);
  const stdout = new StandardOutput(assignment.maxResultBytes);
  const stdin = new StandardInput(inputsOf(unit).stdin, fraction => stderr.hasReportedProgress || onProgress(fraction));
  const runtime = new WASI([nameOf(unit.module), ...unit.arguments], [], [stdin, stdout, stderr], { debug: false });
  const system = { library: runtime.wasiImport, fds: runtime.fds, memory: new Memory(runtime) };
  const calls = {
    __proto__: null,
    ...processCalls(system, runtime.args),
    ...streamCalls(system),
    fd_filestat_get: system.library.fd_filestat_get,
    ...clockCalls(system.memory, unit.clockOffset ?? 0),
    ...await randomCalls(system.memory, assignment.unitName),
  };
  const disk = unit.files && new Disk(task);
  if (disk) Object.assign(calls, fileCalls({ ...system, calls }, disk));
  for (const { name } of WebAssembly.Module.imports(module)) calls[name] ??= () => wasi.ERRNO_NOTSUP;
  // Without prototypes, so that no import resolves to a function of JavaScript itself.
  const instance = await WebAssembly.instantiate(module, { __proto__: null, wasi_snapshot_preview1: calls });
  return { exports: instance.exports, stdout, stderr, disk, start: () => runtime.start(instance) };
}
