// The volunteer's client in a tab, from Start to Stop. It speaks the native client's protocol: request a task for each free core, check
// its signature, download, compute, upload, report. Tasks are not stored: the server resends those that a host has lost.

import { signIn } from "./account.js";
import { base64, sha256 } from "./bytes.js";
import { GridClient, Rejection, pause } from "./client.js";
import { hostFacts } from "./device.js";
import { Downloads } from "./downloads.js";
import { ModuleFailure } from "./sandbox/failure.js";
import { ProjectTrust } from "./trust.js";
import { WorkerPool, WorkerUnavailable } from "./worker-pool.js";

const WAIT_SECONDS = 20;
const HEARTBEAT_SECONDS = 60;
const MAX_SANDBOX_LOADS = 3;
const MAX_ERROR_LENGTH = 500;

const endsSession = error => error instanceof WorkerUnavailable || (error instanceof Rejection && error.isOfIdentity);

export class Agent {
  /** The tasks in hand by result ID, each with `assignment`, `stage` and `fractionDone`. */
  tasks = new Map();
  isServerReachable = true;
  /** Why the server gives this host no work; null if it has not said. */
  notice = null;

  #ending = new AbortController();
  #downloads = new Downloads();
  #workers = new WorkerPool();
  #onCoreFreed = () => {};
  #maxInlineBytes = 0;
  #listener;
  #facts;
  #client;
  #trust;

  /** The listener has the methods `changed()`, `sent()` and `failed(unitName, reason)`. */
  constructor(cores, listener) {
    this.#facts = hostFacts(cores);
    this.#listener = listener;
  }

  /** Computes until `stop()`. Rejects if it cannot go on. */
  async run(name, fingerprint) {
    try {
      await this.#connect(name, fingerprint);
      await Promise.all([this.#requestWork(), this.#sendHeartbeats()]);
    } catch (error) {
      this.#ending.abort(error);
    }
    this.#workers.close();
    const { reason } = this.#ending.signal;
    if (reason.name !== "AbortError") throw reason;
  }

  stop() {
    this.#ending.abort();
  }

  async #connect(name, fingerprint) {
    const onReachable = isReachable => {
      this.isServerReachable = isReachable;
      this.#listener.changed();
    };
    const anonymous = new GridClient({ signal: this.#ending.signal, onReachable });
    const account = await signIn(anonymous, name, this.#facts);
    this.#trust = await ProjectTrust.open(account, fingerprint);
    this.#client = anonymous.with({ token: account.hostToken });
  }

  async #requestWork() {
    const applications = await this.#trust.applications((await this.#client.json("GET", "applications")).applications);
    for (;;) {
      while (!this.#hasFreeCore()) await new Promise(resolve => { this.#onCoreFreed = resolve; });
      // One task a request, so that the server applies the bound for files to each.
      const { assignments, retryAfterSeconds, maxInlineResultBytes, notice } = await this.#client.json("POST", "work", {
        seconds: 3600,
        maxTasks: 1,
        memoryBytes: this.#facts.memoryBytes,
        diskBytes: this.#facts.diskBytes,
        applications,
        cachedFiles: this.#downloads.cachedHashes,
        heldResults: [...this.tasks.keys()],
        waitSeconds: WAIT_SECONDS,
      });
      this.#maxInlineBytes = maxInlineResultBytes ?? 0;
      this.notice = notice ?? null;
      this.#listener.changed();
      if (assignments.length > 0) this.#process(assignments[0]);
      else await pause(Math.max(retryAfterSeconds, 0.1), this.#ending.signal);
    }
  }

  // A core takes its next task while the last result is sent, but unsent results must not pile up.
  #hasFreeCore() {
    const busy = [...this.tasks.values()].filter(task => task.stage !== "sending").length;
    return busy < this.#facts.cores && this.tasks.size < 2 * this.#facts.cores;
  }

  async #sendHeartbeats() {
    for (let seconds = HEARTBEAT_SECONDS; ;) {
      await pause(seconds, this.#ending.signal);
      if (this.tasks.size === 0) continue;
      const tasks = [...this.tasks].map(([resultId, { fractionDone, cpuSeconds }]) => ({ resultId, fractionDone, cpuSeconds }));
      const { abort, retryAfterSeconds } = await this.#client.json("POST", "heartbeat", { tasks });
      for (const resultId of abort) this.tasks.get(resultId)?.unwanted.abort();
      seconds = Math.max(retryAfterSeconds ?? seconds, 1);
    }
  }

  async #process(signed) {
    const { assignment } = signed;
    const unwanted = new AbortController();
    const signal = AbortSignal.any([unwanted.signal, this.#ending.signal]);
    const task = { assignment, unwanted, signal, client: this.#client.with({ signal }), fractionDone: 0, cpuSeconds: 0 };
    this.tasks.set(assignment.resultId, task);
    this.#update(task, { stage: "downloading" });
    try {
      await this.#report(task, await this.#outcomeOf(task, signed));
    } catch (error) {
      if (!signal.aborted) this.#ending.abort(error);
    }
    this.tasks.delete(assignment.resultId);
    this.#onCoreFreed();
    this.#listener.changed();
  }

  async #outcomeOf(task, signed) {
    try {
      await this.#trust.check(signed);
      const result = await this.#compute(task, await this.#downloads.fetch(task.client, task.assignment));
      this.#update(task, { stage: "sending", fractionDone: 1 });
      this.#onCoreFreed();
      return await this.#deliver(task, result);
    } catch (error) {
      if (task.signal.aborted || endsSession(error)) throw error;
      // Equal failures form a quorum and fail the unit. The prefix exempts those that may be the device's: see BrowserRules.
      const reason = error instanceof ModuleFailure ? error.message : `In a browser: ${error.message}`;
      return { success: false, error: reason.slice(0, MAX_ERROR_LENGTH).toWellFormed(), resultSha256: null, resultBytes: 0 };
    }
  }

  // A worker loads its scripts when it starts, and the connection may be lost at that moment.
  async #compute(task, files) {
    for (let loads = 1; ; loads++) {
      try {
        return await this.#computeOnce(task, files);
      } catch (error) {
        if (!(error instanceof WorkerUnavailable) || loads === MAX_SANDBOX_LOADS) throw error;
        // The request returns once the server can be reached.
        await task.client.json("GET", "key");
      }
    }
  }

  async #computeOnce(task, files) {
    const began = performance.now();
    const seconds = () => (performance.now() - began) / 1000;
    const onProgress = fractionDone => this.#update(task, { fractionDone, cpuSeconds: seconds() });
    this.#update(task, { stage: "computing" });
    try {
      return await this.#workers.run(task.assignment, files, task.signal, onProgress);
    } finally {
      task.cpuSeconds = seconds();
    }
  }

  async #deliver({ client, assignment }, result) {
    const outcome = { success: true, error: null, resultSha256: await sha256(result), resultBytes: result.length };
    if (result.length <= this.#maxInlineBytes) return { ...outcome, content: base64(result) };
    await client.upload(assignment.resultId, outcome.resultSha256, result);
    return outcome;
  }

  async #report({ client, assignment, cpuSeconds }, outcome) {
    const report = { resultId: assignment.resultId, cpuSeconds, elapsedSeconds: cpuSeconds, claimedCredit: 0, ...outcome };
    const { answers: [{ state, reason }] } = await client.json("POST", "reports", { reports: [report] });
    if (outcome.success && (state === "accepted" || state === "known")) this.#listener.sent();
    else this.#listener.failed(assignment.unitName, outcome.error ?? reason);
  }

  #update(task, changes) {
    Object.assign(task, changes);
    this.#listener.changed();
  }
}
