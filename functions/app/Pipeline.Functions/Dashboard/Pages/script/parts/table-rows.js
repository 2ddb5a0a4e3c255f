// The rows on a table's page. Sorting orders the whole table, not only the rows that are shown.

import { call, path } from "../api.js";
import { identifier, select } from "./catalog.js";
import { completion } from "./job-form.js";
import { resultBody } from "./result.js";
import { isNumber } from "./rows.js";

const MAX_ROWS = 1000, MIN_ROWS = 12, MAX_BYTES = 4 << 20;

// Nulls come last in either direction, as in the query.
const comparer = ({ index, isDescending }, type) => (a, b) => {
  const [x, y] = [a[index], b[index]];
  if (x === null || y === null) return (x === null) - (y === null);
  const order = isNumber(type) ? Number(x) - Number(y) || 0 : (x > y) - (x < y);
  return isDescending ? -order : order;
};

// A browser cannot order lists, or numbers with more digits than it has, as the database does.
const isPlain = (value, type) => value === null || typeof value === (isNumber(type) ? "number" : "string") || typeof value === "boolean";

export class TableRows {
  #data;
  /** The column that the user has sorted by, which stays when the table changes. */
  #order = null;

  constructor(data) {
    this.#data = data;
  }

  // Rows with photos are large.
  get #top() {
    const { rows, bytes } = this.#data.dataset ?? {};
    return rows > 0 ? Math.max(MIN_ROWS, Math.min(MAX_ROWS, Math.floor(MAX_BYTES / (bytes / rows)))) : MAX_ROWS;
  }

  /** The element with the rows. */
  async load() {
    const { name, address, dataset, mayQuery, signal } = this.#data;
    const result = dataset ? await call(`${address}/rows?top=${this.#top}`, { signal })
      : await select(`from ${identifier(name)} limit ${MAX_ROWS + 1}`, signal);
    const isWhole = result.rows.length >= result.rowCount;
    const sorted = isWhole || mayQuery ? order => this.#sorted(result, order, isWhole) : null;
    const index = result.columns.findIndex(column => column.name === this.#order?.name);
    const order = sorted && index >= 0 ? { index, isDescending: this.#order.isDescending } : null;
    if (order) result.rows = await sorted(order);
    // Of a view, only the first rows were counted.
    const total = dataset || isWhole ? null : "the first rows; a download has all";
    const file = mayQuery ? query => this.#file(query) : null;
    return resultBody(`Rows of ${name}`, name, result, { file, sorted, order, total, isReadable: true });
  }

  async #sorted({ columns, rows }, order, isWhole) {
    const { name, type } = columns[order.index], { signal } = this.#data;
    this.#order = { name, isDescending: order.isDescending };
    const canCompare = !type.startsWith("INTERVAL") && rows.every(row => isPlain(row[order.index], type));
    if (isWhole && (canCompare || !this.#data.mayQuery)) return rows.toSorted(comparer(order, type));
    const direction = order.isDescending ? "desc" : "asc";
    return (await select(`from ${identifier(this.#data.name)} order by ${identifier(name)} ${direction} nulls last limit ${this.#top}`,
        signal)).rows;
  }

  // A view's rows may be the work of a job.
  async #file(query) {
    const { name, address, dataset, signal } = this.#data;
    if (dataset) return call(`${address}/rows?${query}`, { as: "blob", signal });
    const found = await call(`api/query?${query}`, { method: "POST", body: `from ${identifier(name)}`, as: "blob", signal });
    if (!/^application\/json\b/.test(found.type)) return found;
    const { id } = JSON.parse(await found.text());
    await completion(id, signal);
    return call(`api/jobs/${path(id)}/result?${query}`, { as: "blob", signal });
  }
}
