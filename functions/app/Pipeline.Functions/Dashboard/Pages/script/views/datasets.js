// All datasets and views, and a place to drop new ones.

import { call, path } from "../api.js";
import { h, morph } from "../dom.js";
import { ago, bytes, count, moment, plural } from "../format.js";
import { allDatasets, copiesToggle } from "../parts/catalog.js";
import { card, empty, fault, head, message, pill, recordTable, searchField } from "../parts/common.js";
import { dropPlace } from "../parts/upload.js";

const COLUMNS = [{ text: "Name" }, { text: "Kind" }, { text: "State" }, { text: "Rows", num: true }, { text: "Size", num: true },
  { text: "Updated" }];
const withoutFiles = ["view", "source", "sink"];

// The list is read more often than the lineage.
const stateOf = ({ state, health }) => state === "Failed" || state === "Running" ? state : health ?? state;

const row = one => h("tr", { key: one.name },
  h("td", { class: "name rest" }, h("a", { href: `#/datasets/${path(one.name)}` }, h("b", {}, one.name)), message(one.comment),
    one.partitionColumns?.length > 0 && message(`partitioned by ${one.partitionColumns.join(", ")}`), message(one.fault),
    one.unloadedCount && message(`${plural(one.unloadedCount, "copied file")} not loaded`)),
  h("td", { class: "keep" }, one.isCopy ? "copy of a file" : one.kind?.replace("dataset", "table")),
  h("td", {}, stateOf(one) && pill(stateOf(one))),
  h("td", { class: "num keep" }, one.rows !== undefined && count(one.rows)),
  h("td", { class: "num keep" }, one.bytes !== undefined && bytes(one.bytes)),
  h("td", { class: "keep", title: moment(one.updatedAt) }, one.updatedAt && ago(one.updatedAt)));

// The lineage adds each one's kind and state, and the views, which have no files.
const withLineage = (datasets, nodes) => {
  const byId = new Map(nodes.filter(node => node.state !== "Missing").map(node => [node.id, node]));
  const schemaOf = name => name.includes(".") ? name.split(".")[0] : undefined;
  const views = nodes.filter(node => withoutFiles.includes(node.kind)).map(node => ({ ...node, schema: schemaOf(node.name) }));
  return [...datasets.map(one => ({ ...byId.get(`datasets/${one.name}`), ...one })), ...views].sort((a, b) => a.name.localeCompare(b.name));
};

// A card for each schema, public first. Without other schemas, it has no heading.
const bySchema = datasets => {
  if (datasets.length === 0) return h("p", { class: "card body hint" }, "Nothing matches.");
  const schemas = [...new Set(datasets.map(one => one.schema ?? ""))].sort();
  if (!schemas.some(Boolean)) return h("div", { class: "card" }, recordTable("Datasets", COLUMNS, datasets.map(row)));
  return schemas.map(schema => {
    const name = schema || "public", members = datasets.filter(one => (one.schema ?? "") === schema);
    return h("div", { key: `schema ${name}` },
      card(name, `schema with ${plural(members.length, "dataset")}`, recordTable(`Datasets in ${name}`, COLUMNS, members.map(row))));
  });
};

export default (root, context) => {
  let datasets = null, nodes = [], failure = null, search = "", showsCopies = false;
  const place = dropPlace({ names: () => (datasets ?? []).map(one => one.name), draw: () => draw(), done: name => location.hash = `#/datasets/${path(name)}`, signal: context.signal });

  const listed = () => withLineage(datasets, nodes).filter(one => showsCopies || !one.isCopy);
  const summary = all => `${plural(all.length, "dataset")}, ${bytes(all.reduce((sum, one) => sum + (one.bytes ?? 0), 0))}`;
  const isEmpty = () => withLineage(datasets, nodes).length === 0;
  const list = () => [
    h("div", { class: "bar", role: "search", key: "search" }, searchField("Name or comment", search, text => { search = text; draw(); }),
      copiesToggle(datasets.filter(one => one.isCopy).length, showsCopies, isOn => { showsCopies = isOn; draw(); })),
    bySchema(listed().filter(one => `${one.name} ${one.comment ?? ""}`.toLowerCase().includes(search.toLowerCase()))),
  ];

  const draw = () => morph(root, [
    head("Datasets", datasets ? summary(listed()) : "Loading"),
    h("div", { class: "stack" },
      failure && fault(failure),
      h("section", { class: "card", key: "upload", "aria-label": "Upload" }, h("div", { class: "body" }, place())),
      datasets && !isEmpty() && list(),
      datasets && isEmpty() && h("div", { class: "card" }, empty("datasets", "No datasets yet",
        "A dataset is a table of one or more files. Folders such as month=2024-01 become a column. "
          + "Drop a file above, or use the command line:",
        h("p", {}, h("code", {}, "dotnet run --project functions/Pipeline.Embedded -- upload samples/data/flights flights"))))),
  ]);

  context.every(30000, async () => {
    ({ nodes } = await call("api/lineage", { signal: context.signal }));
    draw();
  });
  context.every(5000, async () => {
    try {
      [datasets, failure] = [await allDatasets(context.signal), null];
    } catch (error) {
      if (error.name === "AbortError") throw error;
      failure = error.status ? error : null;
    }
    draw();
  });
  draw();
};
