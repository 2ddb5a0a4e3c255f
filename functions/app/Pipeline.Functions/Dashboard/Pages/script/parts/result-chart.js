// The chart of a result, and its controls. Whatever it cannot draw, it counts in a note.

import { h } from "../dom.js";
import { count, plural } from "../format.js";
import { bars, histogram } from "./bar-chart.js";
import { MAX_SERIES, lines } from "./chart.js";
import { indexesOf, isTime, kinds, withKind } from "./chart-settings.js";
import { isNumber, shown } from "./rows.js";

const MAX_BARS = 500, HEIGHT = 300;

const numberOf = value => value === null ? NaN : Number(value);
// A day begins where the reader is, as the axis shows it.
const timeOf = text => Date.parse(text?.length === 10 ? `${text}T00:00` : text);

// One series for each Y column and each value of the column that splits them.
const seriesOf = (columns, rows, { kind, x, ys, by }) => {
  const positionOf = isTime(columns[x].type) ? timeOf : numberOf;
  const xOf = row => kind === "bars" ? shown(row[x], columns[x].type) : positionOf(row[x]);
  const groups = Map.groupBy(rows, row => by < 0 ? null : shown(row[by], columns[by].type));
  const nameOf = (y, group) => {
    if (by < 0) return columns[y].name;
    return ys.length > 1 ? `${columns[y].name}, ${group}` : group;
  };
  return [...groups].flatMap(([group, own]) =>
    ys.map(y => ({ name: nameOf(y, group), points: own.map(row => [xOf(row), numberOf(row[y])]) })));
};

const isDrawable = ([x, y]) => Number.isFinite(y) && (typeof x === "string" || Number.isFinite(x));
const pointCount = series => series.reduce((sum, one) => sum + one.points.length, 0);

const plot = (series, columns, rows, { kind, x, ys }) => {
  const { name, type } = columns[x], measures = ys.map(y => columns[y].name).join(", ");
  const label = kind === "histogram" ? `Rows by ${name}` : `${measures} by ${name}`;
  const options = { label, height: HEIGHT, whole: /INT/.test(type) }, title = h("h3", {}, label);
  if (kind === "histogram") return [title, histogram(series, options)];
  if (kind === "bars") return [title, bars(series, { ...options, order: rows.map(row => shown(row[x], type)) })];
  for (const { points } of series) points.sort((a, b) => a[0] - b[0]);
  return [title, lines(series, { ...options, x: isTime(type) ? "time" : `${name}:`, scatter: kind === "scatter" })];
};

export const resultChart = ({ columns, rows, rowCount }, chosen) => {
  const settings = chosen.kind === "histogram" ? { ...chosen, ys: [chosen.x] } : chosen;
  if (settings.ys.length === 0) return h("p", { class: "hint" }, "Choose a column for the Y axis.");
  const used = settings.kind === "bars" ? rows.slice(0, MAX_BARS) : rows;
  const all = seriesOf(columns, used, settings), first = all.slice(0, MAX_SERIES);
  const series = first.map(one => ({ ...one, points: one.points.filter(isDrawable) }));
  const missing = pointCount(first) - pointCount(series);
  const notes = [
    used.length < rowCount && `The chart has only the first ${count(used.length)} of ${count(rowCount)} rows. Aggregate them in a query.`,
    all.length > first.length && `The chart has only the first ${MAX_SERIES} of ${count(all.length)} series.`,
    missing > 0 && `Not drawn: ${plural(missing, "point")} with a null, infinite or NaN value.`,
  ];
  return [
    notes.map(note => note && h("p", { class: "fault warn", role: "status" }, note)),
    pointCount(series) > 0 ? plot(series, columns, used, settings) : h("p", { class: "hint" }, "There is nothing to draw."),
  ];
};

/** `change` gets the new settings. */
export const chartControls = (columns, settings, change) => {
  const pick = (text, options, chosen, choose) => h("label", { class: "check", key: text }, text,
    h("select", { key: text === "X axis" ? settings.kind : text, onchange: event => change(choose(event.target.value)) },
      options.map(([value, title]) => h("option", { value, selected: value === chosen }, title))));
  const named = takes => indexesOf(columns, takes).map(i => [i, columns[i].name]);
  const toggle = ([i, name]) => h("label", { class: "check" }, h("input", {
    type: "checkbox", checked: settings.ys.includes(i),
    onchange: event => change({ ...settings, ys: event.target.checked ? [...settings.ys, i] : settings.ys.filter(y => y !== i) }),
  }), name);
  const titles = Object.entries(kinds).map(([kind, { title }]) => [kind, title]);
  return [
    pick("Type", titles, settings.kind, kind => withKind(settings, kind, columns)),
    pick("X axis", named(kinds[settings.kind].takes), settings.x, x => ({ ...settings, x: Number(x) })),
    pick("Split by", [[-1, "nothing"], ...named(() => true)], settings.by, by => ({ ...settings, by: Number(by) })),
    settings.kind !== "histogram"
      && h("span", { class: "actions", role: "group", "aria-label": "Y axis" }, "Y axis", named(isNumber).map(toggle)),
  ];
};
