// All datasets, and a place to drop new ones.

import { call, path } from "../api.js";
import { h, morph } from "../dom.js";
import { bytes, count, plural } from "../format.js";
import { card, empty, fault, head, table } from "../parts/common.js";
import { dropPlace } from "../parts/upload.js";

const COLUMNS =
  [{ text: "Dataset" }, { text: "Partitioned by" }, { text: "Files", num: true }, { text: "Size", num: true }, { text: "Upload" }];

const row = one => h("tr", { key: one.name },
  h("td", { class: one.comment ? "wrap" : null }, h("a", { href: `#/datasets/${path(one.name)}` }, h("b", {}, one.name)),
    one.comment ? h("div", { class: "hint" }, one.comment) : null),
  h("td", {}, one.partitionColumns.length
    ? one.partitionColumns.map(column => [h("span", { class: "tag" }, column), " "]) : h("span", { class: "hint" }, "–")),
  h("td", { class: "num" }, count(one.files)), h("td", { class: "num" }, bytes(one.bytes)),
  h("td", {}, one.closed ? h("span", { class: "pill good" }, "closed") : h("span", { class: "pill" }, "open")));

// A card for each schema, public first. Without other schemas, it has no heading.
const bySchema = datasets => {
  const schemas = [...new Set(datasets.map(one => one.schema ?? ""))].sort();
  if (!schemas.some(Boolean)) return h("div", { class: "card" }, table("Datasets", COLUMNS, datasets.map(row)));
  return schemas.map(schema => {
    const name = schema || "public", members = datasets.filter(one => (one.schema ?? "") === schema);
    return h("div", { key: `schema ${name}` },
      card(name, `schema with ${plural(members.length, "dataset")}`, table(`Datasets in ${name}`, COLUMNS, members.map(row))));
  });
};

export default (root, context) => {
  let datasets = null, failure = null;
  const place = dropPlace({ names: () => (datasets ?? []).map(one => one.name), draw: () => draw(), done: name => location.hash = `#/datasets/${path(name)}`, signal: context.signal });

  const draw = () => morph(root, [
    head("Datasets", datasets ? `${plural(datasets.length, "dataset")}, ${bytes(datasets.reduce((sum, one) => sum + one.bytes, 0))}` : "Loading"),
    h("div", { class: "stack" },
      failure && fault(failure),
      h("section", { class: "card", key: "upload", "aria-label": "Upload" }, h("div", { class: "body" }, place())),
      datasets?.length ? bySchema(datasets) : null,
      datasets?.length === 0 && h("div", { class: "card" }, empty("datasets", "No datasets yet", "A dataset is a table of one or more files. Folders such as month=2024-01 become a column. Drop a file above, or use the command line:", h("p", {}, h("code", {}, "dotnet run --project functions/Pipeline.Embedded -- upload samples/data/flights flights"))))),
  ]);

  context.every(5000, async () => {
    try {
      [datasets, failure] = [await call("api/datasets", { signal: context.signal }), null];
    } catch (error) {
      if (error.name === "AbortError") throw error;
      failure = error.status ? error : null;
    }
    draw();
  });
  draw();
};
