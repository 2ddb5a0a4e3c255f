// Runs work units in workers. A worker serves one unit after another, as it holds the compiled module.

import { fromUtf8 } from "./bytes.js";
import { ModuleFailure } from "./sandbox/failure.js";

// A line of JSON, and then the module's standard input: see ModuleUnit.
function parseUnit(input) {
  const end = input.indexOf(0x0a);
  return { ...JSON.parse(quoteClockOffset(fromUtf8(input.subarray(0, end)))), stdin: input.subarray(end + 1) };
}

// It has more digits than a number holds. Within a JSON string, the quotes of this pattern would be escaped.
const quoteClockOffset = json => json.replace(/,"clockOffset":(\d+)/, ',"clockOffset":"$1"');

/** The worker's scripts could not be loaded, which is no fault of the work unit. */
export class WorkerUnavailable extends Error {}

export class WorkerPool {
  #idle = [];

  /** Returns the result's bytes. The signal and the unit's time limit end the worker at once. */
  async run(assignment, { input, shared }, signal, onProgress) {
    signal.throwIfAborted();
    const unit = parseUnit(input);
    const worker = this.#idle.pop() ?? new Worker(new URL("sandbox/worker.js", import.meta.url), { type: "module" });
    const ended = new AbortController();
    let timer;
    try {
      const result = await new Promise((resolve, reject) => {
        const handlers = {
          started: () => {
            timer = setTimeout(() => reject(new Error(`The module exceeded its timeLimit of ${unit.seconds}s.`)), 1000 * unit.seconds);
          },
          progress: onProgress,
          result: resolve,
          moduleFailure: message => reject(new ModuleFailure(message)),
          hostFailure: message => reject(new Error(message)),
        };
        signal.addEventListener("abort", () => reject(signal.reason), { signal: ended.signal });
        worker.onerror = () => reject(new WorkerUnavailable("The sandbox could not be loaded. Check your connection, and start again."));
        worker.onmessage = ({ data }) => handlers[data.type](data.value);
        worker.postMessage({ assignment, unit, shared, inputBytes: input.length });
      });
      this.#idle.push(worker);
      return result;
    } catch (error) {
      worker.terminate();
      throw error;
    } finally {
      clearTimeout(timer);
      ended.abort();
    }
  }

  close() {
    for (const worker of this.#idle.splice(0)) worker.terminate();
  }
}
