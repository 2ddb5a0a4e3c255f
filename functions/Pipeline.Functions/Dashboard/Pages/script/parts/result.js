// Rows of a result or a dataset: a table, a quick chart, and all rows as a file.

import { h, morph } from "../dom.js";
import { call, save } from "../api.js";
import { count } from "../format.js";
import { bars, lines } from "./chart.js";
import { act, tabs } from "./common.js";
import { numeric, rowsView } from "./rows.js";

const CHARTED = 2000, BARS = 60, SERIES = 8, PAGE = 10000;
/** How many rows a page shows at most; a file has all. */
export const MOST = 100000;
const timely = /^(DATE|TIMESTAMP)/;
// A day begins where the reader is, as the axis shows it.
const timeOf = text => Date.parse(text?.length === 10 ? `${text}T00:00` : text);
const formats = [["csv", "CSV"], ["xlsx", "Excel"], ["jsonl", "JSON lines"], ["parquet", "Parquet"], ["arrow", "Arrow"]];

const quick = columns => {
  const y = columns.findIndex((column, i) => numeric.test(column.type) && i > 0), one = y < 0 ? columns.findIndex(column => numeric.test(column.type)) : y;
  return one < 0 ? null : { x: 0, ys: [one], by: -1 };
};

/** The rows of a job: those that follow the first page, and all of them as a file. */
export const ofJob = (address, result, signal) => {
  let token = result.continuationToken;
  return {
    more: async most => {
      if (!token) return [];
      const page = await call(`${address}/result?top=${Math.min(PAGE, most)}&continuationToken=${encodeURIComponent(token)}`, { signal });
      token = page.continuationToken;
      return page.rows;
    },
    file: query => call(`${address}/result?${query}`, { as: "blob", signal }),
  };
};

/** A card's inside, with its own state: table or chart. `source` gives further rows (`more`) and files of all rows (`file`), where there are any. */
export const resultBody = (label, name, result, source = {}) => {
  const { columns, rows } = result, chosen = quick(columns);
  const state = { mode: "table", ...chosen, loading: false };
  const root = h("div", { keep: true, key: Symbol(label) });

  const more = async () => {
    if (!source.more || state.loading || rows.length >= Math.min(result.rowCount, MOST)) return;
    state.loading = true;
    try {
      for (const row of await source.more(MOST - rows.length)) rows.push(row);
      table.grown();
    } catch {
      // Who scrolls on asks again.
    } finally {
      state.loading = false;
    }
  };
  const table = rowsView(label, columns, rows, more, source.showsLastColumns);
  [table.key, table.keep] = ["rows", true];

  // Dates and many numbers are a line, all else is bars.
  const isLine = () => timely.test(columns[state.x].type) || (numeric.test(columns[state.x].type) && rows.length > 12);
  const inSight = () => state.mode === "chart" ? Math.min(rows.length, isLine() ? CHARTED : BARS) : source.more ? MOST : rows.length;
  // One for each chosen column, and for each value of the column that splits them.
  const series = () => [...Map.groupBy(rows.slice(0, inSight()), row => state.by < 0 ? "" : String(row[state.by]))]
    .flatMap(([group, own]) => state.ys.map(y => ({
      name: state.by < 0 ? columns[y].name : state.ys.length > 1 ? `${columns[y].name}, ${group}` : group,
      points: own.filter(row => row[y] !== null).map(row => [row[state.x], Number(row[y])]),
    })));
  const chart = () => {
    const x = columns[state.x], isTime = timely.test(x.type), all = series();
    if (all.length === 0) return h("p", { class: "hint" }, rows.length ? "Choose a column for the Y axis." : "There are no rows.");
    const what = { label: `${state.ys.map(y => columns[y].name).join(", ")} by ${x.name}`, height: 260 };
    const placed = place => all.slice(0, SERIES).map(one => ({ ...one, points: one.points.map(([at, y]) => [place(at), y]) }));
    const sorted = one => ({ ...one, points: one.points.sort((a, b) => a[0] - b[0]) });
    return [
      isLine() ? lines(placed(isTime ? timeOf : Number).map(sorted), { ...what, x: isTime ? "time" : x.name }) : bars(placed(String), what),
      all.length > SERIES && h("p", { class: "hint" }, `The first ${SERIES} of ${count(all.length)} series.`),
    ];
  };
  const toggle = ({ column, i }) => h("label", { class: "check" },
    h("input", { type: "checkbox", checked: state.ys.includes(i), onchange: () => {
    state.ys = state.ys.includes(i) ? state.ys.filter(y => y !== i) : [...state.ys, i];
    draw();
  } }), column.name);
  const pick = (axis, text, options) => h("label", { class: "check" }, text, h("select", { onchange: event => { state[axis] = Number(event.target.value); draw(); } },
    options.map(({ column, i }) => h("option", { value: i, selected: i === state[axis] }, column.name))));
  const downloads = () => h("div", { class: "downloads", role: "group", "aria-label": "Download all rows" }, h("span", { class: "hint" }, "Download"),
    formats.map(([format, text]) => h("button", { type: "button", class: "quiet", onclick: act(async () => {
      const file = await source.file(`format=${format}${format === "csv" ? "&excel=1" : ""}`);
      if (file) save(`${name}.${format}`, file);
    }) }, text)));

  const draw = () => {
    const options = columns.map((column, i) => ({ column, i }));
    morph(root, [
      h("div", { class: "body actions", key: "actions" },
        chosen ? tabs("Show as", [["table", "Table"], ["chart", "Chart"]], state.mode, mode => { state.mode = mode; draw(); table.grown(); }) : null,
        state.mode === "chart" ? [pick("x", "X axis", options),
          pick("by", "Split by", [{ column: { name: "nothing" }, i: -1 }, ...options]),
          h("span", { class: "actions", role: "group", "aria-label": "Y axis" }, "Y axis",
            options.filter(({ column }) => numeric.test(column.type)).map(toggle))] : null,
        inSight() < result.rowCount ? h("span", { class: "hint" }, `the first ${count(inSight())} of ${count(result.rowCount)} rows`) : null,
        source.file && downloads()),
      state.mode === "chart" ? h("div", { class: "body", key: "chart" }, chart()) : table,
    ]);
  };
  draw();
  return root;
};
