// What an upload would make of a file: its columns and first rows, what was assumed, and ways to say otherwise.

import { call } from "../api.js";
import { h } from "../dom.js";
import { count } from "../format.js";
import { shown } from "./rows.js";

// Text can be read without its end. All else is sent whole, as far as the Functions host can afford to buffer it.
const CUT = 4 << 20, MOST = 16 << 20, cuttable = /\.(csv|tsv|tab|psv|jsonl|ndjson)$/i;
const isText = /\.(csv|tsv|tab|psv)(\.\w+)?$/i, isExcel = /\.(xlsx|xls|xlsb)$/i;
const types = ["VARCHAR", "BIGINT", "DOUBLE", "DECIMAL(18,2)", "BOOLEAN", "DATE", "TIMESTAMP"];

const decimal = { name: "decimal", label: "Decimal separator", found: file => file.decimal?.toLowerCase(),
  choices: { point: "1.5", comma: "1,5" } };
const dates = { name: "dateOrder", label: "Date order", found: file => file.dateOrder?.toLowerCase(),
  choices: { dmy: "day first", mdy: "month first" } };
const header = { name: "header", label: "Header row", found: file => file.header, choices: { 0: "none", 1: "1", 2: "2", 3: "3", 4: "4", 5: "5" } };
const ofText = [
  { name: "separator", label: "Separator", found: file => file.separator, choices: { ",": "comma", ";": "semicolon", "\t": "tab", "|": "pipe" } },
  { name: "encoding", label: "Encoding", found: file => file.encoding, choices: { "utf-8": "UTF-8", "windows-1252": "Windows-1252", "utf-16": "UTF-16", "iso-8859-2": "ISO 8859-2", "windows-1251": "Windows-1251", shift_jis: "Shift JIS" } },
  header, decimal, dates,
  { name: "keep", label: "Keep", found: () => null,
    choices: { "empty-rows": "empty rows", spaces: "spaces", apostrophes: "apostrophes", all: "all of these",
      totals: "rows like totals", incomplete: "incomplete rows" } },
];

/** What the app says of a file, where it names ways of the command line and of HTTP: here there are fields. */
export const said = message => message.replace(/Choose one with [^(]*\([^)]*\)\./, "Choose it above.").replace(" Nothing was written.", "");

/** The preview of a file, which is read anew whenever something is said of it. `nodes` shows it, `parameters` gives what was said. */
export const filePreview = (where, file, draw, signal) => {
  const options = {}, chosen = new Map(), firstTypes = new Map(), isPart = file.size > CUT && cuttable.test(where), isTooLarge = !isPart && file.size > MOST;
  let found = null, failure = null, reading = false, latest = 0;

  const parameters = () => new URLSearchParams({ ...options, ...chosen.size > 0 && { types: [...chosen].map(([name, type]) => `${name}=${type}`).join() } });
  const read = async () => {
    if (isTooLarge) return;
    const turn = ++latest;
    reading = true;
    draw();
    try {
      const answer = await call(`api/preview?path=${encodeURIComponent(where)}&partial=${isPart ? 1 : 0}&${parameters()}`, { method: "POST", body: isPart ? file.slice(0, CUT) : file, signal });
      if (turn !== latest) return;
      [found, failure] = [answer, null];
      for (const { name, type } of found.columns) if (!firstTypes.has(name)) firstTypes.set(name, type);
    } catch (error) {
      if (error.name === "AbortError" || turn !== latest) return;
      failure = error;
    }
    if (turn !== latest) return;
    reading = false;
    draw();
  };
  const say = (name, value) => {
    if (value) options[name] = value;
    else delete options[name];
    read();
  };

  const choice = ({ name, label, found: of, choices }) => {
    const value = found && !options[name] ? of(found.file) : null;
    return h("div", { class: "field" }, h("label", { for: `say-${name}` }, label), h("select", { id: `say-${name}`, onchange: event => say(name, event.target.value) },
      h("option", { value: "" }, value === null || value === undefined ? "automatic" : `${choices[value] ?? value} (detected)`),
      Object.entries(choices).map(([key, text]) => h("option", { value: key, selected: key === options[name] }, text))));
  };
  const sheet = () => h("div", { class: "field" }, h("label", { for: "say-sheet" }, "Sheet"),
    h("input", { id: "say-sheet", placeholder: found?.file.sheet ?? "sheet name", value: options.sheet ?? "",
      onchange: event => say("sheet", event.target.value.trim()) }));

  // The types of columns whose names cannot be told from the list's own commas stay as they are.
  const typeOf = ({ name, type }) => !(isText.test(where) || isExcel.test(where)) || /[,()]/.test(name) ? h("small", {}, type) : h("select", { "aria-label": `Type of ${name}`, onchange: event => { chosen.set(name, event.target.value); read(); } },
    [...new Set([...types, firstTypes.get(name)])].map(one => h("option", { value: one, selected: one === type }, one)));
  const rows = () => h("div", { class: "scroll tall sticky preview", tabindex: 0, role: "region", "aria-label": "First rows" }, h("table", {},
    h("thead", {}, h("tr", {}, found.columns.map(column => h("th", { scope: "col" }, h("b", {}, column.name), typeOf(column))))),
    h("tbody", {}, found.rows.map(row => h("tr", {}, row.map((value, i) => h("td", { class: value === null ? "null" : null }, shown(value, found.columns[i].type))))))));

  read();
  return {
    parameters,
    hint: () => found?.file.hint,
    nodes: () => [
      isText.test(where) ? h("div", { class: "bar roomy" }, ofText.map(choice)) : isExcel.test(where) ? h("div", { class: "bar roomy" }, sheet(), [header, dates].map(choice)) : null,
      failure && h("p", { class: "fault", role: "alert" }, said(failure.message)),
      found?.file.hint && h("p", { class: "hint", role: "status" }, found.file.hint),
      found && rows(),
      h("p", { class: "hint", role: "status" }, reading ? "Reading …" : failure ? null : isTooLarge ? "Too large to preview." : isPart ? "The first rows. The preview infers types from the first 4 MB; the upload uses all rows." : `${count(found.rows.length)} of ${count(found.rowCount)} rows`),
    ],
  };
};
