// A table of as many rows as there are: only those in sight are elements.

import { h } from "../dom.js";
import { table } from "./common.js";
import { blobText, photoSource } from "./photos.js";
import { readable } from "./readable.js";

const BEYOND = 12, MEASURED = 200, WIDEST = 420, NARROWEST = 56, FEW = 200, LONGEST = 1000, THUMBNAIL = 40, ARROW = 18;

/** Types of SQL whose values are numbers. */
export const numeric = /^(TINYINT|SMALLINT|INTEGER|BIGINT|HUGEINT|UTINYINT|USMALLINT|UINTEGER|UBIGINT|UHUGEINT|FLOAT|DOUBLE|DECIMAL)/;

/** Whether a type is that of single numbers, and not of lists of them. */
export const isNumber = type => numeric.test(type) && !type.endsWith("]");

/** A value as it is read: all its digits, as many decimals as its type has, and the beginning of a long text. */
export const shown = (value, type) => {
  if (typeof value === "number" && type.startsWith("DECIMAL")) return value.toFixed(/,(\d+)/.exec(type)?.[1] ?? 0);
  if (typeof value === "string" && type === "BLOB") return blobText(value);
  const text = value !== null && typeof value === "object" ? JSON.stringify(value) : String(value);
  return text.length > LONGEST ? `${text.slice(0, LONGEST)}…` : text;
};

const cell = (value, { type }, format) => {
  const exact = shown(value, type), text = format && value !== null ? format(value) : exact;
  const photo = type === "BLOB" && photoSource(value);
  return h("td",
      { class: value === null ? "null" : numeric.test(type) ? "num" : null, title: text.length > 40 || text !== exact ? exact : null },
    photo && h("img", { class: "thumbnail", src: photo, alt: "Photo" }), text);
};

/** A plain table of the first rows, for what changes all the time. */
export const firstRows = (label, columns, rows) => table(label,
  columns.map(column => ({ text: column.name, title: column.type, num: numeric.test(column.type) })),
  rows.slice(0, FEW).map(row => h("tr", {}, columns.map((column, i) => cell(row[i], column)))), "sticky tall");

const pen = document.createElement("canvas").getContext("2d");

// Columns keep their width while rows come and go.
const widths = (columns, rows, formats, isSortable) => {
  const { fontSize, fontFamily } = getComputedStyle(document.body);
  pen.font = `${fontSize} ${fontFamily}`;
  const wide = text => pen.measureText(text.slice(0, 80)).width;
  return columns.map((column, i) => {
    const textOf = value => formats[i] && value !== null ? formats[i](value) : shown(value, column.type);
    const widthOf = value => wide(textOf(value)) + (column.type === "BLOB" ? THUMBNAIL : 0);
    const widest = rows.slice(0, MEASURED)
        .reduce((most, row) => Math.max(most, widthOf(row[i])), wide(column.name) + (isSortable ? ARROW : 0));
    return Math.ceil(Math.min(WIDEST, Math.max(NARROWEST, widest + 4)));
  });
};

const heading = (column, index, sorting) => {
  const props = { class: numeric.test(column.type) ? "num" : null, scope: "col", title: `${column.name}: ${column.type}` };
  if (!sorting || column.type === "BLOB") return h("th", props, column.name);
  const order = sorting.by?.index === index && (sorting.by.isDescending ? "descending" : "ascending");
  return h("th", { ...props, "aria-sort": order },
    h("button", { type: "button", class: "sort", onclick: () => sorting.choose(index) }, column.name));
};

/**
 * The table. `rows` may grow: `more` is called when the last ones come into sight,
     and the answer's `grown` shows what came. With `sorting`,
 * a click on a heading calls its `choose` with the column's index, and its `by` has the `index` and `isDescending` of the rows' order.
 */
export const rowsView = (label, columns, rows, { more = () => {}, showsLastColumns = false, isReadable = false, sorting = null } = {}) => {
  const formats = columns.map((column, i) => isReadable && isNumber(column.type) ? readable(column, rows, i) : null);
  const made = new Map();
  let frame = 0;
  const space = () => h("tr", { "aria-hidden": "true" }, h("td", { colspan: columns.length, class: "space" }));
  const before = space(), after = space();
  const grid = h("table", { class: "rows" },
    h("colgroup", {},
        widths(columns, rows, formats, Boolean(sorting)).map(width => h("col", { css: { width: `calc(${width}px + 2 * var(--s4))` } }))),
    h("thead", {}, h("tr", {}, columns.map((column, i) => heading(column, i, sorting)))),
    h("tbody", {}, before, after));
  const root = h("div", { class: "scroll sticky tall", tabindex: 0, role: "region", "aria-label": label, onscroll: () => later() }, grid);
  const later = () => { frame ||= requestAnimationFrame(paint); };

  const line = index => h("tr", { "aria-rowindex": index + 2 }, columns.map((column, i) => cell(rows[index][i], column, formats[i])));

  const paint = () => {
    frame = 0;
    if (!root.isConnected) return;
    if (showsLastColumns && made.size === 0) root.scrollLeft = root.scrollWidth;
    const height = parseFloat(getComputedStyle(root).getPropertyValue("--cell"));
    const first = Math.max(0, Math.floor(root.scrollTop / height) - BEYOND), end = Math.min(rows.length, Math.ceil((root.scrollTop + (root.clientHeight || 440)) / height) + BEYOND);
    for (const [index, row] of made) if (index < first || index >= end) { row.remove(); made.delete(index); }
    let next = after;
    for (let index = end - 1; index >= first; index--) {
      let row = made.get(index);
      if (!row) {
        made.set(index, row = line(index));
        next.before(row);
      }
      next = row;
    }
    before.firstChild.style.height = `${first * height}px`;
    after.firstChild.style.height = `${(rows.length - end) * height}px`;
    grid.setAttribute("aria-rowcount", rows.length + 1);
    if (end === rows.length) more();
  };
  root.grown = later;
  // Now and whenever it comes back into the page, which has forgotten how far it was scrolled.
  new IntersectionObserver(later).observe(root);
  return root;
};
