// Loads the parts of a table's page. Each may be denied or fail without hiding the others.

import { Gone, call, path } from "../api.js";
import { catalogEntry, definitionOf, identifier, select } from "./catalog.js";
import { resultBody } from "./result.js";
import { loadSchedule } from "./schedules.js";
import { loadProfile } from "./table-columns.js";
import { MAX_FILES, MAX_VERSIONS } from "./table-storage.js";

export const SAMPLE_ROWS = 100;
const LAST_RUNS = 5;
// Larger tables, and views, whose cost is unknown, are profiled on request.
const MAX_PROFILED_BYTES = 16 << 20;

export class TableData {
  /** The error of each part that has one. */
  errors = new Map();
  isLoaded = false;
  #revision = null;

  constructor(name, signal, draw) {
    this.name = name;
    this.signal = signal;
    this.draw = draw;
    this.address = `api/datasets/${path(name)}`;
  }

  get node() { return this.lineage?.nodes.find(node => node.id === `datasets/${this.name}` && node.state !== "Missing"); }

  get exists() { return Boolean(this.dataset ?? this.entry ?? this.node); }

  /** One of table, view, materialized view, source and sink; undefined while it is unknown. */
  get kind() {
    if (this.node && this.node.kind !== "dataset") return this.node.kind;
    return this.entry?.kind ?? (this.node && "table");
  }

  get mayQuery() { return Boolean(this.me) && this.me.role !== "reader"; }

  get maySubmit() { return this.me?.role === "submitter" || this.isOperator; }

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

  loadSample() {
    return this.#load("sample", async () => {
      const result = this.dataset ? await call(`${this.address}/rows?top=${SAMPLE_ROWS}`, { signal: this.signal })
        : await select(`from ${identifier(this.name)} limit ${SAMPLE_ROWS}`, this.signal);
      return resultBody(`Rows of ${this.name}`, this.name, result);
    });
  }

  // Queries are audited, so they are repeated only when the table has changed. A stream changes its table all the time.
  async #loadContent() {
    const revision = JSON.stringify([this.dataset, this.entry, this.node?.schedules, this.node?.freshness?.target]);
    if (revision === this.#revision) return;
    const runsQueries = this.#revision === null || !this.node?.inputs.some(id => id.startsWith("streams/"));
    if (runsQueries) this.profile = null;
    await Promise.all([
      this.dataset && this.#get("files", `${this.address}/files?top=${MAX_FILES}`),
      this.dataset && this.#get("history", `${this.address}/history?top=${MAX_VERSIONS}`),
      runsQueries && this.dataset && this.loadSample(),
      runsQueries && this.mayQuery && this.#load("definition", () => definitionOf(this.entry ?? { name: this.name }, this.signal)),
      runsQueries && this.mayQuery && this.dataset?.bytes <= MAX_PROFILED_BYTES && this.loadProfile(),
    ]);
    this.#revision = revision;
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
