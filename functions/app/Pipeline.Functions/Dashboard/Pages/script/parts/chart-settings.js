// Chooses how to chart a result. Settings are { kind, x, ys, by }, with the indexes of columns; `by` is -1 for no split.

import { MAX_SERIES } from "./chart.js";
import { isNumber } from "./rows.js";

const SAMPLE = 5000, MAX_NUMERIC_BARS = 12;

export const isTime = type => /^(DATE|TIMESTAMP)[^[]*$/.test(type);
const isContinuous = type => isNumber(type) || isTime(type);

/** The kinds of charts, each with the types that its X axis takes. */
export const kinds = {
  bars: { title: "Bars", takes: () => true },
  line: { title: "Line", takes: isContinuous },
  scatter: { title: "Scatter", takes: isContinuous },
  histogram: { title: "Histogram", takes: isNumber },
};

export const indexesOf = (columns, takes) => [...columns.keys()].filter(i => takes(columns[i].type));

/** The settings that suit a result, which must have a column of numbers. */
export const defaultSettings = ({ columns, rows }) => {
  const numbers = indexesOf(columns, isNumber), sample = rows.slice(0, SAMPLE);
  if (columns.length === 1) return { kind: "histogram", x: 0, ys: [0], by: -1 };
  const distinct = (...indexes) => new Set(sample.map(row => JSON.stringify(indexes.map(i => row[i])))).size;
  const isKey = (...indexes) => distinct(...indexes) === sample.length;

  // The last number is a measure, so "n, shop" is charted as "shop, n" is. "shop, day, n" gets a line for each shop.
  const dimensions = [...columns.keys()].filter(i => i !== numbers.at(-1));
  const x = isKey(dimensions[0]) ? dimensions[0] : indexesOf(columns, isTime)[0] ?? dimensions[0];
  const isCategory = i => distinct(i) > 1 && distinct(i) <= Math.min(MAX_SERIES, numbers.includes(i) ? sample.length / 2 : Infinity);
  const categories = isKey(x) ? [] : dimensions.filter(i => i !== x && isCategory(i));
  const by = categories.find(i => isKey(x, i)) ?? categories.find(i => !numbers.includes(i)) ?? -1;
  const settings = { x, by, ys: [numbers.find(i => i !== x && i !== by)] };

  const { type } = columns[x];
  if (!isContinuous(type) || (isNumber(type) && rows.length <= MAX_NUMERIC_BARS)) return { ...settings, kind: "bars" };
  // A line through several values at one X would be a sawtooth.
  const hasOneValuePerX = by < 0 ? isKey(x) : isKey(x, by);
  return { ...settings, kind: hasOneValuePerX ? "line" : "scatter" };
};

/** The settings for another kind, with other axes if the kind needs them. */
export const withKind = (settings, kind, columns) => {
  const allowed = indexesOf(columns, kinds[kind].takes);
  if (kind === "histogram") return { ...settings, kind, x: settings.ys[0] ?? allowed[0] };
  const unused = allowed.filter(i => !settings.ys.includes(i));
  return { ...settings, kind, x: unused.includes(settings.x) ? settings.x : unused[0] ?? allowed[0] };
};

/** Stored settings name their columns, as the query may be edited. */
export const toStored = ({ kind, x, ys, by }, columns) =>
  ({ kind, x: columns[x].name, ys: ys.map(y => columns[y].name), by: columns[by]?.name });

/** The address of a query with stored settings. */
export const toLink = (sql, { kind, x, ys, by }) =>
  `#/query?${new URLSearchParams([["sql", sql], ["chart", kind], ["x", x], ...ys.map(y => ["y", y]), ...by ? [["by", by]] : []])}`;

/** The stored settings in the parameters of such an address; null if they name no chart. */
export const fromLink = query => Object.hasOwn(kinds, query.get("chart"))
  ? { kind: query.get("chart"), x: query.get("x"), ys: query.getAll("y"), by: query.get("by") } : null;

/** Null if there are no stored settings, or they do not fit the columns. */
export const fromStored = (stored, columns) => {
  if (!stored) return null;
  const find = (name, takes) => columns.findIndex(column => column.name === name && takes(column.type));
  const x = find(stored.x, kinds[stored.kind].takes), ys = stored.ys.map(name => find(name, isNumber)), by = find(stored.by, () => true);
  return x < 0 || ys.includes(-1) || (stored.by && by < 0) ? null : { kind: stored.kind, x, ys, by };
};
