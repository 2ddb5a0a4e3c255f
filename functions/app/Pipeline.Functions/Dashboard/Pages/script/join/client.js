// The volunteers' routes of /api/grid. Requests carry a volunteer's token, and never the dashboard's key or a cookie.

import { concat, fromUtf8 } from "./bytes.js";

const MAX_BACKOFF_SECONDS = 300;
const MAX_PAUSE_SECONDS = 3600;
const STALL_MILLISECONDS = 100_000;
const MAX_JSON_BYTES = 8 << 20;
const PART_BYTES = 1 << 20;

/** A response that a retry would not change. */
export class Rejection extends Error {
  constructor(message, response) {
    super(message);
    this.status = response.status;
    this.headers = response.headers;
  }

  /** Whether the project does not know this host, or has banned it. */
  get isOfIdentity() {
    return this.status === 401 || this.status === 403;
  }
}

/** Waits for up to half as long again, so that a crowd does not return at once. Rejects when the signal aborts. */
export const pause = (seconds, signal) => new Promise((resolve, reject) => {
  signal.throwIfAborted();
  const abort = () => {
    clearTimeout(timer);
    reject(signal.reason);
  };
  const timer = setTimeout(() => {
    signal.removeEventListener("abort", abort);
    resolve();
  }, 1000 * Math.min(seconds, MAX_PAUSE_SECONDS) * (1 + Math.random() / 2));
  signal.addEventListener("abort", abort, { once: true });
});

const isTransient = ({ status }) => status === 408 || status === 429 || status >= 500;

function rejectionOf(response, body) {
  const isProblem = response.headers.get("Content-Type")?.startsWith("application/problem+json");
  return new Rejection(isProblem ? JSON.parse(fromUtf8(body)).detail : `The server returned ${response.status}.`, response);
}

async function readBody(response, maxBytes, onData) {
  const [reader, parts] = [response.body?.getReader(), []];
  let length = 0;
  for (let part; (part = (await reader?.read())?.value);) {
    onData();
    length += part.length;
    if (length > maxBytes) {
      await reader.cancel();
      throw new Rejection(`A response exceeds its limit of ${maxBytes} bytes.`, response);
    }
    parts.push(part);
  }
  return concat(parts);
}

export class GridClient {
  #token;
  #signal;
  #onReachable;

  /** `signal` cancels all requests. `onReachable` learns after each attempt whether the server was available. */
  constructor({ token, signal, onReachable = () => {} }) {
    this.#token = token;
    this.#signal = signal;
    this.#onReachable = onReachable;
  }

  /** A client with another token or signal. */
  with(changes) {
    return new GridClient({ token: this.#token, signal: this.#signal, onReachable: this.#onReachable, ...changes });
  }

  async json(method, path, document) {
    const content = document && { body: JSON.stringify(document), headers: { "Content-Type": "application/json" } };
    const body = await this.#send(path, { method, ...content });
    return body.length > 0 ? JSON.parse(fromUtf8(body)) : null;
  }

  download(path, maxBytes) {
    return this.#send(`files/${path}`, {}, maxBytes);
  }

  /** Uploads as much of a result as the server wants. The response to its report tells whether it counts. */
  async upload(resultId, sha256, result) {
    const path = `results/${encodeURIComponent(resultId)}?sha256=${sha256}`;
    let offset = 0;
    for (let attempts = 2 * result.length / PART_BYTES + 10; offset < result.length && attempts > 0; attempts--) {
      offset = await this.#uploadPart(path, result, offset);
    }
  }

  // Returns the offset at which the server wants the next part.
  async #uploadPart(path, result, offset) {
    const body = result.subarray(offset, offset + PART_BYTES);
    const headers = {
      "Content-Type": "application/octet-stream",
      "Content-Range": `bytes ${offset}-${offset + body.length - 1}/${result.length}`,
    };
    try {
      return JSON.parse(fromUtf8(await this.#send(path, { method: "PUT", headers, body }))).offset;
    } catch (error) {
      if (!(error instanceof Rejection) || error.isOfIdentity) throw error;
      return Number(error.headers.get("Upload-Offset") ?? result.length);
    }
  }

  async #send(path, request, maxBytes = MAX_JSON_BYTES) {
    for (let backoff = 1; ; backoff = Math.min(2 * backoff, MAX_BACKOFF_SECONDS)) {
      const { response, body } = await this.#attempt(path, request, maxBytes);
      this.#signal.throwIfAborted();
      const isFinal = response !== undefined && !isTransient(response);
      this.#onReachable(isFinal);
      if (response?.ok) return body;
      if (isFinal) throw rejectionOf(response, body);
      await pause(Math.max(backoff, Number(response?.headers.get("Retry-After")) || 0), this.#signal);
    }
  }

  // Returns no response if the connection fails or stalls.
  async #attempt(path, request, maxBytes) {
    const stalled = new AbortController();
    let timer;
    const restartTimer = () => {
      clearTimeout(timer);
      timer = setTimeout(() => stalled.abort(), STALL_MILLISECONDS);
    };
    const headers = { ...request.headers, ...this.#token && { "x-pipeline-token": this.#token } };
    const signal = AbortSignal.any([this.#signal, stalled.signal]);
    try {
      restartTimer();
      const response = await fetch(`/api/grid/${path}`, { ...request, headers, signal, credentials: "omit", redirect: "error" });
      return { response, body: await readBody(response, response.ok ? maxBytes : MAX_JSON_BYTES, restartTimer) };
    } catch (error) {
      if (error instanceof Rejection) throw error;
      return {};
    } finally {
      clearTimeout(timer);
    }
  }
}
