// Loads the parts of a table's page. Each may be denied or fail without hiding the others.

import { Gone, call, path } from "../api.js";
import { catalogEntry, definitionOf } from "./catalog.js";
import { maySubmit } from "./common.js";
import { loadSchedule } from "./schedules.js";
import { loadProfile } from "./table-columns.js";
import { TableRows } from "./table-rows.js";
import { MAX_FILES, MAX_VERSIONS } from "./table-storage.js";

const LAST_RUNS = 5;
// Larger tables, and views, whose cost is unknown, are profiled on request.
const MAX_PROFILED_BYTES = 16 << 20;

export class TableData {
  /** The error of each part that has one. */
  errors = new Map();
  isLoaded = false;
  #revision = null;
  /** The tabs whose parts are loaded for the current revision. */
  #loadedTabs = new Set();
  #rows = new TableRows(this);

  constructor(name, signal, draw, tab) {
    this.tab = tab;
    this.name = name;
    this.signal = signal;
    this.draw = draw;
    this.address = `api/datasets/${path(name)}`;
  }

  get node() { return this.lineage?.nodes.find(node => node.id === `datasets/${this.name}` && node.state !== "Missing"); }

  get exists() { return Boolean(this.dataset ?? this.entry ?? this.node); }

  /** False for a table that a job has failed to create. */
  get isCreated() { return Boolean(this.kind) && (this.kind !== "table" || this.errors.get("dataset")?.status !== 404); }

  /** One of table, view, materialized view, source and sink; undefined while it is unknown. */
  get kind() {
    if (this.node && this.node.kind !== "dataset") return this.node.kind;
    return this.entry?.kind ?? (this.node && "table");
  }

  get mayQuery() { return Boolean(this.me) && this.me.role !== "reader"; }

  get maySubmit() { return maySubmit(this.me); }

  get isOperator() { return this.me?.role === "operator"; }

  get hasRows() { return Boolean(this.dataset && !this.dataset.fault) || this.kind === "view"; }

  get columns() {
    const withDetails = column => ({ ...column, ...this.entry.details.find(one => one.name === column.name) });
    return this.dataset?.columns ?? this.entry?.columns.map(withDetails) ?? [];
  }

  async load() {
    if (!this.me) await this.#get("me", "api/me");
    await Promise.all([
      this.#get("dataset", this.address),
      this.#get("lineage", "api/lineage"),
      this.mayQuery && this.#load("entry", () => catalogEntry(this.name, this.signal)),
    ]);
    this.isLoaded = true;
    const schedules = () => Promise.all((this.node?.schedules ?? []).map(name => loadSchedule(name, LAST_RUNS, this.signal)));
    await Promise.all([this.#load("schedules", schedules), this.exists && !this.dataset?.fault && this.#loadContent()]);
  }

  loadProfile() { return this.#load("profile", () => loadProfile(this.name, this.columns, this.signal)); }

  loadRows() { return this.#load("rows", () => this.#rows.load()); }

  loadDeliveries(until) {
    this.until = until;
    return this.#get("deliveries", `${this.address}/deliveries${until ? `?until=${until}` : ""}`);
  }

  /** Shows a tab. Its parts are loaded when it is first seen, as a profile reads all rows. */
  async showTab(tab) {
    this.tab = tab;
    this.draw();
    if (this.#revision !== null) await this.#loadTab();
  }

  // Queries are audited, so they are repeated only when the table has changed. A stream changes its table all the time.
  async #loadContent() {
    const revision = JSON.stringify([this.dataset, this.entry, this.node?.schedules, this.node?.freshness?.target]);
    if (revision === this.#revision) return;
    const runsQueries = this.#revision === null || !this.node?.inputs.some(id => id.startsWith("streams/"));
    this.#revision = revision;
    for (const tab of runsQueries ? [...this.#loadedTabs] : ["history", "files"]) this.#loadedTabs.delete(tab);
    if (runsQueries) this.profile = null;
    try {
      await Promise.all([
        runsQueries && this.dataset && this.loadRows(),
        runsQueries && this.dataset && this.kind === "table" && this.loadDeliveries(this.until),
        this.#loadTab(),
      ]);
    } catch (error) {
      this.#revision = "";
      throw error;
    }
  }

  async #loadTab() {
    if (this.#loadedTabs.has(this.tab)) return;
    this.#loadedTabs.add(this.tab);
    if (this.tab === "definition" && this.mayQuery)
      await this.#load("definition", () => definitionOf(this.entry ?? { name: this.name }, this.signal));
    if (this.tab === "profile" && this.mayQuery && this.dataset?.bytes <= MAX_PROFILED_BYTES) await this.loadProfile();
    if (this.tab === "history" && this.dataset) await this.#get("history", `${this.address}/history?top=${MAX_VERSIONS}`);
    if (this.tab === "files" && this.dataset) await this.#get("files", `${this.address}/files?top=${MAX_FILES}`);
  }

  #get(part, address) { return this.#load(part, () => call(address, { signal: this.signal })); }

  async #load(part, read) {
    try {
      this[part] = await read();
      this.errors.delete(part);
    } catch (error) {
      if (error.name === "AbortError" || error instanceof Gone) throw error;
      this[part] = null;
      this.errors.set(part, error);
    }
    this.draw();
  }
}
