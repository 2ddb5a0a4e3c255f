// The form for how a table's files are read. Saving it runs ALTER TABLE.

import { h } from "../dom.js";
import { identifier } from "./catalog.js";
import { act, card } from "./common.js";

const choice = (...values) => (props, chosen) => h("select", props, h("option", { value: "" }, "default"),
  values.map(value => h("option", { value, selected: value === chosen.toLowerCase() }, value)));
const text = placeholder => (props, value) => h("input", { ...props, value, placeholder, autocomplete: "off" });

const FIELDS = [
  ["date_order", "Date order", choice("dmy", "mdy")],
  ["decimal", "Decimal separator", choice("point", "comma")],
  ["separator", "Field separator", text("detected")],
  ["encoding", "Encoding", text("detected")],
  ["header", "Line of the header", text("detected")],
  ["sheet", "Sheet", text("the only one")],
  ["types", "Column types", text("detected")],
  ["keep", "Keep", text("default")],
  ["aliases", "Column aliases", text("none")],
  ["currency", "Currency signs", text("none")],
  ["negatives", "Negative numbers", choice("minus", "brackets")],
  ["quoting", "Quoting", choice("on", "off", "doubled", "backslash")],
  ["trailer", "Trailer lines", text("none")],
  ["include", "Files to load", text("all")],
  ["exclude", "Files to ignore", text("none")],
  ["new_columns", "New columns", choice("allow", "reject")],
  ["missing_columns", "Missing columns", choice("allow", "warn", "reject")],
  ["duplicates", "Duplicate files", choice("allow", "warn", "reject")],
];

const assignment = ([name, value]) => `${name.includes("/") ? identifier(name) : name} = '${value.replaceAll("'", "''")}'`;

// Only what was edited, so that another user's change of another option stays.
const statementsOf = (table, stored, form) => {
  const edited = [...new FormData(form)].filter(([name, value]) => value !== (stored[name] ?? ""));
  const set = edited.filter(([, value]) => value).map(assignment), reset = edited.filter(([, value]) => !value).map(([name]) => name);
  return Object.entries({ set, reset }).filter(([, items]) => items.length > 0)
    .map(([verb, items]) => `alter table ${identifier(table)} ${verb} (${items.join(", ")})`);
};

const form = (table, stored, save) => {
  const field = ([name, label, control]) => h("div", { class: "field" },
    h("label", { for: `option-${name}` }, label), control({ id: `option-${name}`, name }, stored[name] ?? ""));
  const root = h("form", { keep: true, key: JSON.stringify(stored), onsubmit: event => event.preventDefault() },
    h("div", { class: "bar" }, FIELDS.map(field)),
    h("button", { type: "submit", onclick: act(() => save(statementsOf(table, stored, root))) }, "Save options"));
  return root;
};

/** `editor` is null for a user who may only read. Otherwise it has `isOpen`, `open`, and `save`, which gets statements to run. */
export const loadOptionsCard = ({ name, options = {} }, editor) => {
  const summary = Object.entries(options).map(assignment).join(", ");
  if (!summary && !editor) return null;
  return card("Load options", "a change retries the files that are not loaded", h("div", { class: "body" },
    editor?.isOpen ? form(name, options, editor.save) : h("p", { class: "actions spaced" },
      summary ? h("code", {}, summary) : "The format of each file is detected.",
      editor && h("button", { type: "button", onclick: editor.open }, "Change options"))));
};
