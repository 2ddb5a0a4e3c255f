// The frame: navigation, the key, light and dark, and whether the app answers.

import { Gone, isUp, key, link } from "./api.js";
import { h, icon, morph } from "./dom.js";
import { fault } from "./parts/common.js";
import { blank, identify, restart, signOut } from "./session.js";
import * as jobs from "./views/jobs.js";
import * as overview from "./views/overview.js";

const views = [
  { name: "overview", title: "Overview", routes: { "": "overview", "*": "overview" } },
  { name: "jobs", title: "Jobs", routes: { "": "jobs", new: "submit", "+schedule": "schedule", "+times": "table-schedule", "*": "job" } },
  { name: "query", title: "Query", routes: { "": "query", view: "save-view", edit: "edit-view", "*": "query" } },
  { name: "datasets", title: "Datasets", routes: { "": "datasets", "*": "dataset" } },
  { name: "lineage", title: "Lineage", routes: { "": "lineage", "*": "lineage" } },
  // No stream or model can have a "+" in its name.
  { name: "streams", title: "Streams", routes: { "": "streams", "+": "stream-edit", "*": "stream" } },
  { name: "training", title: "Training", routes: { "": "training", "+": "train", "+score": "score", "*": "model" } },
  { name: "simulation", title: "Simulation", routes: { "": "simulation", "*": "simulation" } },
  { name: "grid", title: "Grid", routes: { "": "grid", "*": "grid" } },
  { name: "cluster", title: "Cluster", routes: { "": "cluster", "*": "cluster" } },
  { name: "access", title: "Access", routes: { "": "access", "*": "access" } },
  { name: "audit", title: "Audit", routes: { "": "audit", "*": "audit" } },
];

// The views that most begin with are there at once, so that they ask for their jobs before the browser paints.
const ready = { jobs, overview };

const main = document.getElementById("main");
let leave = null;
// Resolves once the user is known.
let identified = null;

const nav = current => morph(document.getElementById("nav"), views.map(view =>
  h("a", { href: `#/${view.name}`, "aria-current": view.name === current ? "page" : null }, icon(view.name), h("span", {}, view.title))));

/** What a view gets: a signal that ends with it, and work that repeats until then, at once where the app came back. */
const context = signal => ({
  signal,
  title: text => document.title = `${text} · Pipeline`,
  every(milliseconds, work) {
    const pause = typeof milliseconds === "function" ? milliseconds : () => milliseconds;
    let timer = 0, running = false, again = false;
    const turn = async () => {
      if (running) { again = true; return; }
      if (signal.aborted) return;
      running = true;
      clearTimeout(timer);
      try {
        if (!document.hidden) await work();
      } catch (error) {
        if (error.name !== "AbortError") console.warn(error);
      }
      running = false;
      if (signal.aborted) return;
      timer = setTimeout(turn, again ? 0 : pause());
      again = false;
    };
    const wake = () => { if (!document.hidden) turn(); };
    link.addEventListener("back", wake, { signal });
    document.addEventListener("visibilitychange", wake, { signal });
    signal.addEventListener("abort", () => clearTimeout(timer));
    turn();
    return turn;
  },
});

// What somebody typed into the address may be no encoding at all.
const decoded = segment => {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
};

// `serve` prints an address with a token, which this app takes once in exchange for a key. Nobody else gets to see it: it goes out of the address first.
const signIn = async token => {
  history.replaceState(null, "", "#/overview");
  const answer = await fetch("signin", { method: "POST", body: token }).catch(() => null);
  if (answer?.ok) key.set(await answer.text());
};

const identifyWhenUp = () => identify().catch(async error => {
  if (!(error instanceof Gone)) {
    identified = null;
    throw error;
  }
  await new Promise(resolve => link.addEventListener("back", resolve, { once: true }));
  return identifyWhenUp();
});

const show = async (first = false) => {
  const [, token] = /^#token=(\w+)$/.exec(location.hash) ?? [];
  if (token) await signIn(token);
  if (token && !first) return restart();
  const [pathname, query = ""] = location.hash.replace(/^#\/?/, "").split("?");
  const [name = "", ...rest] = pathname.split("/").map(decoded);
  const view = views.find(candidate => candidate.name === name);
  if (!view) {
    location.replace("#/overview");
    return;
  }
  leave?.abort();
  const leaving = leave = new AbortController();
  nav(view.name);
  document.title = `${view.title} · Pipeline`;
  const file = view.routes[Object.hasOwn(view.routes, rest[0] ?? "") ? rest[0] ?? "" : "*"];
  try {
    const [{ default: open }] = await Promise.all([ready[file] ?? import(`./views/${file}.js`), identified ??= identifyWhenUp()]);
    if (leaving.signal.aborted) return;
    const root = h("div", { class: "view" });
    main.replaceChildren(root);
    if (!first) {
      main.focus({ preventScroll: true });
      scrollTo(0, 0);
    }
    await open(root, context(leaving.signal), { id: rest[0], rest, query: new URLSearchParams(query) });
  } catch (error) {
    if (error.name !== "AbortError" && !leaving.signal.aborted) main.replaceChildren(fault(error));
  }
};

// The platform's own pages, in front of the app on Azure.
const signInWithAccount = () => {
  key.forget();
  location.assign(`/.auth/login/aad?post_login_redirect_uri=${encodeURIComponent(`/${location.hash}`)}`);
};

const askForKey = (complaint, takesAccounts) => {
  leave?.abort();
  identified = new Promise(() => {});
  blank();
  const input = h("input", { type: "password", id: "key", autocomplete: "off", required: true, spellcheck: "false" });
  const dialog = h("dialog", { "aria-labelledby": "key-title" },
    h("form", { onsubmit: event => {
      event.preventDefault();
      if (!input.value.trim()) return;
      key.set(input.value.trim());
      restart();
    } },
    h("h2", { id: "key-title" }, "Sign in with a key"),
    complaint && h("p", { class: "fault", role: "alert" }, complaint),
    h("div", { class: "field" }, h("label", { for: "key" }, "Function key"), input),
    h("p", { class: "hint" }, "On this machine, ", h("code", {}, "serve"), " prints an address that signs you in once. Or use ", h("code", {}, "function"), " from ", h("code", {}, ".pipeline/keys.json"), ". Operators create personal keys with ", h("code", {}, "pipeline users add NAME"), ". This browser stores the key until you sign out."),
    h("div", { class: "actions" }, takesAccounts && h("button", { type: "button", onclick: signInWithAccount }, "Sign in with Microsoft"),
      h("button", { class: "primary", type: "submit" }, "Sign in"))));
  // Nothing is behind the question but an empty page.
  dialog.addEventListener("close", () => dialog.isConnected && dialog.showModal());
  document.body.append(dialog);
  dialog.showModal();
  input.focus();
};

const showLink = () => {
  const state = isUp();
  const gone = document.getElementById("gone");
  document.getElementById("link").className = `link-state ${state === null ? "" : state ? "up" : "down"}`;
  document.getElementById("link-text").textContent = state === null ? "Connecting" : state ? "Connected" : "No response";
  gone.hidden = state !== false;
  gone.textContent = state === false ? "The app is not responding: it was stopped, or the network is down. Retrying automatically every two seconds." : "";
};

const themes = { system: "Auto", light: "Light", dark: "Dark" };
const theme = () => document.documentElement.dataset.theme ?? "system";
const showTheme = () => {
  const button = document.getElementById("theme");
  button.textContent = themes[theme()];
  button.setAttribute("aria-label", `Theme: ${themes[theme()]}`);
};

document.getElementById("theme").onclick = () => {
  const next = { system: "light", light: "dark", dark: "system" }[theme()];
  if (next === "system") {
    delete document.documentElement.dataset.theme;
    localStorage.removeItem("pipeline-theme");
  } else {
    document.documentElement.dataset.theme = next;
    localStorage.setItem("pipeline-theme", next);
  }
  showTheme();
};
document.getElementById("forget").onclick = signOut;
document.getElementById("skip").onclick = event => { event.preventDefault(); main.focus(); };

key.askWith(askForKey);
link.addEventListener("change", showLink);
addEventListener("hashchange", () => show());
showTheme();
showLink();
show(true);
