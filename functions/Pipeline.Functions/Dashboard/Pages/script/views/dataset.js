// One dataset: columns, files and partitions with their sizes, first rows, and more files to upload.

import { call, path } from "../api.js";
import { h, morph, stay } from "../dom.js";
import { ago, bytes, compact, count, moment, plural } from "../format.js";
import { act, bar, card, confirm, empty, facts, fault, head, table, tabs, toast } from "../parts/common.js";
import { resultBody } from "../parts/result.js";
import { dropPlace } from "../parts/upload.js";

const FILES = 1000, ROWS = 100, VERSIONS = 20;

export default async (root, context, { id }) => {
  const address = `api/datasets/${path(id)}`;
  const known = { view: null, files: null, rows: null, body: null, versions: null, failure: null };
  let by = "partition";
  const ask = where => call(where, { signal: context.signal });
  const place = dropPlace({ dataset: id, draw: () => draw(), done: () => { known.rows = null; load(); }, signal: context.signal });

  const partitions = () => {
    const groups = new Map();
    for (const file of known.files) {
      const name = Object.entries(file.partition).map(([key, value]) => `${key}=${value ?? "null"}`).join("/") || "all rows";
      const group = groups.get(name) ?? { name, files: 0, rows: 0, bytes: 0 };
      groups.set(name, { name, files: group.files + 1, rows: group.rows + file.rows, bytes: group.bytes + file.bytes });
    }
    return [...groups.values()];
  };

  const sizes = () => {
    const isByFile = by === "file", items = isByFile ? known.files.map(file => ({ ...file, name: file.path })) : partitions();
    const most = Math.max(1, ...items.map(item => item.bytes));
    return table(isByFile ? "Files" : "Partitions",
      [{ text: isByFile ? "File" : "Partition" }, { text: isByFile ? "Row groups" : "Files", num: true }, { text: "Rows", num: true }, { text: "Size", num: true }, { text: isByFile ? "Written" : "Share" }],
      items.map(item => h("tr", { key: item.name }, h("td", { class: "mono wrap" }, item.name), h("td", { class: "num" }, count(isByFile ? item.rowGroups : item.files)), h("td", { class: "num" }, count(item.rows)), h("td", { class: "num" }, bytes(item.bytes)),
        h("td", { title: isByFile ? moment(item.modifiedAt) : null }, isByFile ? ago(item.modifiedAt) : bar(item.bytes / most, "", `Size of ${item.name}`)))), "sticky tall");
  };

  const remove = async () => {
    if (!await confirm("Delete this dataset?",
      `All rows of ${id} and its earlier versions will be permanently deleted. Jobs that read it will fail.`, "Delete dataset")) return;
    await call(address, { method: "DELETE" });
    toast(`Deleted ${id}.`);
    location.hash = "#/datasets";
  };

  const history = () => known.versions?.length ? card("Versions", "select one in a job with \"version\"", table("Versions",
    [{ text: "Version", num: true }, { text: "Created" }, { text: "Operation" }, { text: "User" }, { text: "Rows added", num: true },
      { text: "Files added", num: true }, { text: "Files removed", num: true }],
    known.versions.map(one => h("tr", { key: one.version }, h("td", { class: "num" }, one.version), h("td", { title: moment(one.at) }, ago(one.at)), h("td", {}, one.operation.toLowerCase()),
      h("td", {}, one.user ?? "–"),
      h("td", { class: "num" }, count(one.rowsAdded)), h("td", { class: "num" }, count(one.filesAdded)), h("td", { class: "num" }, count(one.filesRemoved)))))) : null;

  const draw = () => {
    const { view } = known;
    const needsRoom = view?.columns.some(column => column.comment || column.default);
    morph(root, [
      h("p", { class: "crumb" }, h("a", { href: "#/datasets" }, "Datasets")),
      head(id, view ? `${count(view.rows)} rows in ${plural(view.files, "file")}` : known.failure ? null : "Loading",
        view && h("a", { class: "button primary", href: `#/query?table=${encodeURIComponent(id)}` }, "Query dataset"),
        view && h("a", { class: "button", href: `#/training/+?dataset=${encodeURIComponent(id)}` }, "Train a model"),
        view && h("a", { class: "button", href: `#/access/${path(id)}` }, "Grants"),
        view && h("button", { class: "danger", type: "button", onclick: act(remove) }, "Delete")),
      known.failure && (known.failure.status === 404 ? h("div", { class: "card" }, empty("datasets", "Dataset not found", known.failure.message)) : fault(known.failure)),
      view && h("div", { class: "stack", key: "view" },
        view.comment ? h("p", { key: "comment" }, view.comment) : null,
        h("section", { class: "card", "aria-label": "Size" }, h("div", { class: "body" }, facts(["Rows", compact(view.rows)], ["Columns", count(view.columns.length)], ["Files", count(view.files)], ["Size", bytes(view.bytes)], ["Partitioned by", view.partitionColumns.join(", ") || "none"]))),
        h("div", { class: "columns" },
          h("div", { class: needsRoom ? null : "third" }, card("Columns", null,
            table("Columns", [{ text: "Column" }, { text: "Type" }, { text: "Nullable" }], view.columns.map(column => h("tr", {},
            h("td", { class: column.comment ? "wrap" : null }, h("b", {}, column.name),
              view.partitionColumns.includes(column.name) ? [" ", h("span", { class: "tag" }, "partition")] : null,
              column.comment ? h("div", { class: "hint" }, column.comment) : null),
            h("td", {}, h("code", {}, column.type), column.default ? h("div", { class: "hint" }, `default ${column.default}`) : null),
            h("td", { class: "hint" }, column.nullable ? "yes" : "no")))))),
          h("div", { class: needsRoom ? null : "two-thirds" },
            known.files && h("section", { class: "card" }, h("header", {}, h("h2", {}, by === "file" ? "Files" : "Partitions"), tabs("Show by", [["partition", "Partitions"], ["file", "Files"]], by, value => { by = value; draw(); })),
            sizes(), known.files.length === FILES ? h("p", { class: "body hint" }, `The first ${count(FILES)} files.`) : null))),
        view.constraints ? h("div", { key: "constraints" }, card("Constraints", "checked at every write", table("Constraints",
          [{ text: "Name and rule" }], view.constraints.map(rule => h("tr", {}, h("td", { class: "mono wrap" }, rule)))))) : null,
        known.rows && h("div", { key: "rows" }, card("Sample rows", `the first ${count(known.rows.rows.length)} of ${count(known.rows.rowCount)}`, stay(known.body))),
        history(),
        card("Add files", "replaces any file with the same path", h("div", { class: "body" }, place()))),
    ]);
  };

  const load = context.every(15000, async () => {
    try {
      known.view = await ask(address);
      known.failure = null;
      draw();
      known.files = await ask(`${address}/files?top=${FILES}`);
      draw();
      known.versions = await ask(`${address}/history?top=${VERSIONS}`);
      if (!known.rows) {
        const rows = await ask(`${address}/rows?top=${ROWS}`);
        Object.assign(known, { rows, body: resultBody(`Rows of ${id}`, id, rows) });
      }
    } catch (error) {
      if (error.name === "AbortError") throw error;
      known.failure = error.status ? error : null;
    }
    draw();
  });
  draw();
};
