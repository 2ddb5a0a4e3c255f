// The app's HTTP API: carries the key, turns problems into errors, and knows whether the app answers.

export const KEY = "pipeline-key";
const RETRY = 2000;

/** What the app refused: an RFC 9457 problem. */
export class Problem extends Error {
  constructor(status, body) {
    super(body?.detail ?? body?.title ?? `The app returned HTTP ${status}.`);
    this.status = status;
    this.type = body?.type;
    this.errors = body?.errors ?? [];
  }
}

/** The app does not answer. */
export class Gone extends Error {}

/** Tells of a `change` in whether the app answers, and when it is `back`. */
export const link = new EventTarget();
let up = null;
let isAsking = false;
let askKey = () => { throw new Problem(401); };
// What early.js asked for; whoever asks the same first is given the answer.
const early = globalThis.early ?? new Map();

/** Whether the app answered last; null before the first answer. */
export const isUp = () => up;

export const key = {
  get: () => localStorage.getItem(KEY),
  set: value => localStorage.setItem(KEY, value),
  forget: () => localStorage.removeItem(KEY),
  /** Says how a person is asked for the key. */
  askWith: ask => askKey = ask,
};

const setUp = value => {
  if (up === value) return;
  const isBack = up === false;
  up = value;
  link.dispatchEvent(new Event("change"));
  if (isBack) link.dispatchEvent(new Event("back"));
  if (!up) setTimeout(knock, RETRY);
};

const knock = async () => {
  try {
    await fetch("icon.svg", { method: "HEAD", cache: "no-store" });
    setUp(true);
  } catch {
    setTimeout(knock, RETRY);
  }
};

// Numbers that a browser would round stay texts: identifiers have up to 19 digits, decimals 38.
const exact = (_, value, context) => {
  if (typeof value !== "number" || !context?.source) return value;
  const digits = context.source.replace(/e.*$/i, "").replace(/^[-0.]+|[^0-9]/g, "").length;
  return Number.isInteger(value) && !Number.isSafeInteger(value) && /^-?[0-9]+$/.test(context.source) || digits > 17 ? context.source : value;
};

/** Reads JSON without losing digits. */
export const parse = text => /[0-9]{16}/.test(text) ? JSON.parse(text, exact) : JSON.parse(text);

/** Calls the API. Options: method, json, body, signal, as ("json", "blob", "text"). */
export const call = async (path, options = {}) => {
  const headers = { accept: "application/json" };
  if (key.get()) headers["x-functions-key"] = key.get();
  let body = options.body;
  if (options.json !== undefined) [body, headers["content-type"]] = [typeof options.json === "string" ? options.json : JSON.stringify(options.json), "application/json"];
  let response;
  try {
    const asked = early.get(path);
    early.delete(path);
    response = await (asked ?? fetch(path, { method: options.method ?? "GET", headers, body, signal: options.signal, cache: "no-store" }));
  } catch (error) {
    if (error.name === "AbortError") throw error;
    setUp(false);
    throw new Gone("The app is not responding.");
  }
  setUp(true);
  if (response.status === 401) {
    const used = headers["x-functions-key"] ?? null;
    const takesAccounts = response.headers.get("www-authenticate")?.startsWith("Bearer") ?? false;
    // What the app knows of a key that has expired, or of an account without a role.
    const reason = used || takesAccounts ? (await response.json().catch(() => null))?.detail?.replace(/^Authentication required\. /, "") ?? "" : "";
    // One question, however many calls fail. The answer may be another user's key, so the page starts again, and no call is repeated.
    if (!isAsking) askKey(used ? `The app rejected this key. ${reason}` : /^Your account/.test(reason) && reason, takesAccounts);
    isAsking = true;
    return new Promise(() => {});
  }
  if (!response.ok) {
    let problem = null;
    try { problem = await response.json(); } catch { /* Not every refusal has a body. */ }
    throw new Problem(response.status, problem);
  }
  if (response.status === 204) return null;
  return options.as === "blob" ? response.blob() : options.as === "text" ? response.text() : parse(await response.text());
};

/** A path of segments, each escaped. */
export const path = (...segments) => segments.map(segment => encodeURIComponent(segment)).join("/");

/** Offers bytes as a file. */
export const save = (name, blob) => {
  const url = URL.createObjectURL(blob);
  const a = document.createElement("a");
  [a.href, a.download] = [url, name];
  a.click();
  setTimeout(() => URL.revokeObjectURL(url), 10000);
};
