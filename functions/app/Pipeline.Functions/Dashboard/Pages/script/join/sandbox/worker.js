// Runs one work unit after another. The worker gets no token, has no localStorage, and its content security policy allows no connection.

import { ModuleFailure, byteSize } from "./failure.js";
import { instrument } from "./instrument.js";
import { resultOf } from "./result.js";
import { createProcess } from "./system.js";
import { trapOf } from "./traps.js";

const PROGRESS_MILLISECONDS = 250;

let compiled = {};
let progressSentAt = -Infinity;

const send = (type, value) => postMessage({ type, value });

function sendProgress(fraction) {
  if (performance.now() - progressSentAt < PROGRESS_MILLISECONDS) return;
  progressSentAt = performance.now();
  send("progress", fraction);
}

// The next unit probably has the same module, and gains from the code that the browser has optimised meanwhile.
async function compile({ assignment: { sharedFiles, memoryBytes }, unit, shared }) {
  const key = `${sharedFiles.find(file => file.name === unit.module).sha256} ${memoryBytes}`;
  if (compiled.key !== key) compiled = { key, module: await WebAssembly.compile(instrument(shared.get(unit.module), memoryBytes)) };
  return compiled.module;
}

// Returns why the module failed, or null. Throws where another host might succeed.
function execute(process) {
  try {
    const code = process.start();
    return code === 0 ? null : `The module exited with code ${code}.`;
  } catch (error) {
    if (error instanceof ModuleFailure) return error.message;
    const trap = trapOf(error);
    if (trap) return `The module trapped: ${trap}.`;
    throw new Error(`The module crashed, or the browser ran out of memory or stack (${error.message}).${process.stderr.lastWords}`);
  }
}

function memoryHint({ exports }, limit) {
  const used = exports.memory?.buffer.byteLength ?? 0;
  return used > Math.floor(limit / 10) * 9 ? ` It used ${byteSize(used)} of memory; the limit is ${byteSize(limit)} (memoryBound).` : "";
}

async function run(task) {
  const process = await createProcess(await compile(task), task, sendProgress);
  if (typeof process.exports._start !== "function") {
    throw new ModuleFailure("The module has no function '_start': build it as a program for WASI preview 1, not as a library.");
  }
  const failure = execute(process);
  if (failure) throw new ModuleFailure(failure + memoryHint(process, task.assignment.memoryBytes) + process.stderr.lastWords);
  return resultOf(process, task.unit, task.assignment.maxResultBytes);
}

onmessage = async ({ data: task }) => {
  send("started");
  try {
    send("result", await run(task));
  } catch (error) {
    send(error instanceof ModuleFailure ? "moduleFailure" : "hostFailure", error.message);
  }
};
