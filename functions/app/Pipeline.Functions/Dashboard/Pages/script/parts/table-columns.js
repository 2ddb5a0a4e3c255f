// The columns of a table or a view, with a profile of their values.

import { h } from "../dom.js";
import { count, measure, percent, plural } from "../format.js";
import { identifier, select } from "./catalog.js";
import { act, card, message, recordTable } from "./common.js";
import { isNumber } from "./rows.js";

const MAX_VALUE = 40, COLUMNS_PER_QUERY = 100;
const statistics = ["values", "distinct", "min", "max", "mean"];
const profileHeads = [{ text: "Nulls", num: true }, { text: "Distinct", num: true, title: "An estimate" }, { text: "Min" }, { text: "Max" },
  { text: "Mean", num: true }];

// SUMMARIZE would fail for the whole table at a single NaN.
const aggregates = ({ name, type }) => {
  const column = identifier(name), hasRange = !/\]$|^(STRUCT|MAP|UNION|BLOB)/.test(type);
  const bound = side => hasRange ? `left(${side}(${column})::varchar, ${MAX_VALUE + 1})` : "null";
  const mean = isNumber(type) ? `avg(${column}::double)::varchar` : "null";
  return [`count(${column})`, `approx_count_distinct(${column})`, bound("min"), bound("max"), mean];
};

/** Reads all rows, and returns their number and the statistics of each column, by its name. */
export const loadProfile = async (table, columns, signal) => {
  const profile = { rows: 0, columns: new Map() };
  for (let start = 0; start < columns.length; start += COLUMNS_PER_QUERY) {
    const some = columns.slice(start, start + COLUMNS_PER_QUERY);
    const list = some.flatMap(aggregates).map((sql, i) => `${sql} as p${i}`).join(", ");
    const [rows, ...values] = (await select(`select count(*) as n, ${list} from ${identifier(table)}`, signal)).rows[0];
    profile.rows = rows;
    for (const { name } of some) profile.columns.set(name, { rows, ...Object.fromEntries(statistics.map(key => [key, values.shift()])) });
  }
  return profile;
};

const profileCells = ({ rows, values, distinct, min, max, mean }) => [
  h("td", { class: "num keep" }, values === rows ? "0" : `${count(rows - values)} (${percent(1 - values / rows)})`),
  h("td", { class: "num keep" }, `≈ ${count(Math.min(distinct, values))}`),
  [min, max].map(value => h("td", { class: "value" }, value?.length > MAX_VALUE ? `${value.slice(0, MAX_VALUE)}…` : value)),
  h("td", { class: "num keep" }, Number.isFinite(parseFloat(mean)) ? measure(Number(mean)) : mean),
];

const row = (column, isPartition, profiled) => h("tr", { key: column.name },
  h("td", { class: "name" }, h("b", {}, column.name), isPartition && [" ", h("span", { class: "tag" }, "partition")],
    message(column.comment)),
  h("td", { class: "value" }, h("code", {}, column.type), column.nullable === false && h("div", { class: "hint" }, "not null"),
    column.default && h("div", { class: "hint" }, `default ${column.default}`)),
  profiled && profileCells(profiled));

/** `onprofile` computes the profile; without it, none is offered. */
export const columnsCard = (columns, partitionColumns, profile, onprofile) => card("Columns",
  h("div", { class: "actions" }, profile && h("span", { class: "hint" }, `profile of ${plural(profile.rows, "row")}`),
    onprofile && h("button", { type: "button", class: "quiet", key: "profile", onclick: act(onprofile) }, "Profile all rows")),
  recordTable("Columns", [{ text: "Column" }, { text: "Type" }, ...profile ? profileHeads : []],
    columns.map(column => row(column, partitionColumns.includes(column.name), profile?.columns.get(column.name)))));
