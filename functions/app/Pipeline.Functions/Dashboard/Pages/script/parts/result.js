// Rows of a result or a dataset: a table, a quick chart, and all rows as a file.

import { h, morph } from "../dom.js";
import { call, save } from "../api.js";
import { count } from "../format.js";
import { chartImage } from "./chart-image.js";
import { defaultSettings, fromStored, toStored } from "./chart-settings.js";
import { act, tabs, toast } from "./common.js";
import { GALLERY_PAGE, photoColumn, photosOfRows } from "./photos.js";
import { chartControls, resultChart } from "./result-chart.js";
import { isNumber, rowsView } from "./rows.js";

const PAGE = 10000;
/** How many rows a page shows at most; a file has all. */
export const MOST = 100000;
const formats = [["csv", "CSV"], ["tsv", "TSV"], ["xlsx", "Excel"], ["jsonl", "JSON lines"], ["parquet", "Parquet"], ["arrow", "Arrow"]];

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

/**
 * A card's inside, with its own state: table or chart. `source` may give further rows (`more`), files of all rows (`file`), the stored
 * `chart` to begin with, `onchart`, which gets the chart to store, or null for the table, and `link`, which gives a chart's address. With
 * `sorted`, which gives the rows in an order, the headings sort. With `isReadable`, numbers are formatted until the user asks for all
 * digits. `total` says how many rows there are, where the result does not know.
 */
export const resultBody = (label, name, result, source = {}) => {
  const { columns, rows } = result, root = h("div", { keep: true, key: Symbol(label) });
  const photos = photoColumn(result), plainMode = photos >= 0 ? "photos" : "table",
      hasNumbers = columns.some(column => isNumber(column.type));
  let settings = fromStored(source.chart, columns), mode = settings ? "chart" : plainMode, loading = null;
  let order = source.order ?? null, isReadable = source.isReadable ?? false, sorts = 0, shownPhotos = GALLERY_PAGE;

  const loadPage = async () => {
    // After an error, scrolling on tries again, and a chart notes the rows that it lacks.
    const page = await source.more(MOST - rows.length).catch(() => []);
    for (const row of page) rows.push(row);
    loading = null;
    if (page.length > 0) table.grown();
    return page.length > 0;
  };
  const more = () => source.more && rows.length < Math.min(result.rowCount, MOST) && (loading ??= loadPage());
  const makeTable = () => Object.assign(rowsView(label, columns, rows, {
    more, isReadable, showsLastColumns: source.showsLastColumns, sorting: source.sorted && { by: order, choose: sort },
  }), { key: Symbol("rows"), keep: true });
  const replaceTable = () => {
    const left = table.scrollLeft;
    table = makeTable();
    draw();
    table.scrollLeft = left;
  };
  // Numbers begin with the largest. Only the latest click counts.
  const sort = async index => {
    const next = { index, isDescending: order?.index === index ? !order.isDescending : isNumber(columns[index].type) }, mine = ++sorts;
    try {
      const sorted = await source.sorted(next);
      if (mine !== sorts) return;
      order = next;
      rows.splice(0, rows.length, ...sorted);
      replaceTable();
      table.querySelector("[aria-sort] button").focus({ preventScroll: true });
    } catch (error) {
      if (error.name !== "AbortError") toast(error.message, true);
    }
  };
  let table = makeTable();

  const update = async () => {
    source.onchart?.(mode === "chart" ? toStored(settings, columns) : null);
    draw();
    while (mode === "chart" && await more()) draw();
  };
  const setMode = value => {
    mode = value;
    if (mode === "chart") settings ??= defaultSettings(result);
    update();
    table.grown();
  };
  const downloads = () => h("div", { class: "downloads", role: "group", "aria-label": "Download all rows" }, h("span", { class: "hint" }, "Download"),
    formats.map(([format, text]) => h("button", { type: "button", class: "quiet", onclick: act(async () => {
      const file = await source.file(`format=${format}`);
      if (file) save(`${name}.${format}`, file);
    }) }, text)));

  const saveImage = async () => save(`${name}.png`, await chartImage(root.querySelector(".plot"), result.warnings ?? []));
  const chart = () => h("div", { class: "body stack", key: "chart" },
    h("div", { class: "actions spaced" }, chartControls(columns, settings, changed => { settings = changed; update(); })),
    h("div", { class: "stack plot", key: JSON.stringify([settings, rows.length]) }, resultChart(result, settings)),
    h("div", { class: "actions", key: "share" },
      h("button", { type: "button", onclick: act(saveImage) }, "Download image"),
      source.link && h("a", { class: "button", href: source.link(toStored(settings, columns)) }, "Link to this chart")));

  const showMorePhotos = async () => {
    shownPhotos += GALLERY_PAGE;
    if (rows.length < shownPhotos) await more();
    draw();
  };
  const gallery = listed =>
    photosOfRows(label, result, photos, shownPhotos, shownPhotos < Math.min(listed, result.rowCount) ? showMorePhotos : null);

  const modes = [photos >= 0 && ["photos", "Photos"], ["table", "Table"], hasNumbers && ["chart", "Chart"]].filter(Boolean);
  const draw = () => {
    const listed = source.more ? MOST : rows.length;
    morph(root, [
      h("div", { class: "body actions", key: "actions" },
        modes.length > 1 && tabs("Show as", modes, mode, setMode),
        mode === "table" && source.isReadable && hasNumbers && h("label", { class: "check hint", key: "digits" },
          h("input",
              { type: "checkbox", checked: !isReadable, onchange: event => { isReadable = !event.target.checked; replaceTable(); } }),
          "All digits"),
        mode !== "chart" && listed < result.rowCount
          && h("span", { class: "hint" }, source.total ?? `the first ${count(listed)} of ${count(result.rowCount)} rows`),
        source.file && downloads()),
      { chart, table: () => table, photos: () => gallery(listed) }[mode](),
    ]);
  };
  update();
  return root;
};
