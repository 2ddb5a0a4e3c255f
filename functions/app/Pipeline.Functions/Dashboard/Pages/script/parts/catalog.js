// Lists datasets, and reads tables and their definitions with the user's own rights.

import { call, path } from "../api.js";
import { h } from "../dom.js";
import { count } from "../format.js";

const MAX_ROWS = 1000;

/** A name in quotes, which no keyword can be mistaken for. */
export const identifier = name => `"${name.replaceAll('"', '""')}"`;

export const allDatasets = signal => call("api/datasets?details=1", { signal });

/** The datasets for a picker: no automatic copy of a file, unless it has been chosen already. */
export const pickableDatasets = async (signal, chosen) => (await allDatasets(signal)).filter(one => !one.isCopy || one.name === chosen);

export const copiesToggle = (copies, isOn, set) => copies > 0 && h("label", { class: "check", key: "copies" },
  h("input", { type: "checkbox", checked: isOn, onchange: event => set(event.target.checked) }),
  `Show copies of queried files (${count(copies)})`);

/** The catalog's entry of a table or a view; undefined if the user can see none. */
export const catalogEntry = async (name, signal) => (await call(`api/catalog?table=${path(name)}`, { signal }))[0];

/** The result of a query, also of one that runs as a job. */
export const select = async (sql, signal) => {
  const response = await call(`api/query?top=${MAX_ROWS}`, { method: "POST", body: sql, signal });
  if (response.columns) return response;
  const { completion } = await import("./job-form.js");
  await completion(response.id, signal);
  return call(`api/jobs/${path(response.id)}/result?top=${MAX_ROWS}`, { signal });
};

/** The statements that define a catalog entry. SHOW CREATE fails for a plain view whose source is gone, which most needs editing. */
export const definitionOf = async ({ name, kind, query, inputs }, signal) => {
  if (kind === "view" && inputs) return `CREATE VIEW ${identifier(name)} AS\n${query};`;
  return (await select(`show create table ${identifier(name)}`, signal)).rows[0][0];
};

const literal = text => `'${text.trim().replaceAll("'", "''")}'`;

export const scheduleClause = (cron, timeZone) => `schedule ${literal(cron)} at time zone ${literal(timeZone)}`;

/** The [name, dataset] pairs of the tables that a view calls by another name, as it does a file. */
export const aliasesOf = entry => Object.entries(entry?.inputs ?? {})
  .filter(([name, dataset]) => name.toLowerCase() !== dataset.toLowerCase());

const pages = { datasets: "datasets", streams: "streams", models: "training" };

/** The name of a lineage node, as a link if it has a page. */
export const nodeLink = node => {
  const page = pages[node.id.split("/")[0]];
  const hasPage = page && node.kind !== "external" && node.state !== "Missing";
  return hasPage ? h("a", { href: `#/${page}/${path(node.name)}` }, h("b", {}, node.name)) : h("span", {}, node.name);
};
