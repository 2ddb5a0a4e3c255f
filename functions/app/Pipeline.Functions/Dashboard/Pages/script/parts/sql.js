// What an editor knows of SQL: its words in colours, what may come next, and where an error is.

import { h } from "../dom.js";

const keywords = `select from where group by order having limit offset join left right full inner outer cross asof on using as distinct union all except intersect
  with recursive case when then else end and or not in is null like ilike between exists asc desc nulls first last interval cast try_cast filter over partition rows range
  window qualify values true false explain describe summarize show tables unnest pivot unpivot exclude replace sample lateral semi anti`.split(/\s+/);
const functions = `count sum avg min max median mode stddev quantile_cont approx_count_distinct arg_min arg_max string_agg list round floor ceil abs coalesce nullif greatest least
  lower upper trim length substring replace split_part concat regexp_matches regexp_extract date_trunc date_part date_diff extract strftime strptime year month day hour
  row_number rank dense_rank lag lead first_value last_value ntile`.split(/\s+/);
const reserved = new Set(keywords);

// In this order: comment, text, quoted name, number, parameter, word.
const tokens = /(--[^\n]*|\/\*[^]*?(?:\*\/|$))|('[^']*'?)|("[^"]*"?)|(\b\d+(?:\.\d+)?(?:e[+-]?\d+)?\b)|(\$\w+)|([\p{L}_][\p{L}\p{N}_]*)/giu;
const classes = ["comment", "text", "name", "number", "parameter"];
const classOf = match => classes[match.slice(1, 6).findIndex(part => part !== undefined)] ?? (reserved.has(match[0].toLowerCase()) ? "keyword" : null);

/** The text in colours; the word at `fault`, if any, is underlined. */
export const highlight = (sql, fault = -1) => {
  const parts = [];
  let last = 0;
  for (const match of sql.matchAll(tokens)) {
    const end = match.index + match[0].length, isFault = fault >= match.index && fault < end, kind = classOf(match);
    if (!kind && !isFault) continue;
    parts.push(sql.slice(last, match.index), h("span", { class: `${kind ? `sql-${kind}` : ""} ${isFault ? "sql-fault" : ""}` }, match[0]));
    last = end;
  }
  // A last empty line has its height, too.
  return [...parts, `${sql.slice(last)}\n`];
};

/** A name as SQL wants it. */
export const quoted = name => /^[a-z_][a-z0-9_]*$/i.test(name) && !reserved.has(name.toLowerCase()) ? name : `"${name.replaceAll('"', '""')}"`;

/** Where in the text an error is; -1 where it names no place. The app counts lines and columns from where the query itself begins. */
export const placeOf = (error, sql) => {
  const lead = /^\s*(?:explain\s+)?/i.exec(sql)[0].length, place = /\(line (\d+), column (\d+)\)/.exec(error.message);
  if (place) return lead + sql.slice(lead).split("\n").slice(0, place[1] - 1).reduce((sum, line) => sum + line.length + 1, 0) + Number(place[2]) - 1;
  const table = /^\/tables\/(.+)/.exec(error.errors?.[0]?.pointer ?? "");
  return table ? sql.toLowerCase().indexOf(table[1].toLowerCase()) : -1;
};

// What the query calls its tables: by their names, and by those that it gives them.
const tablesIn = (sql, names) => {
  const known = new Map(names.map(name => [name.toLowerCase(), name])), found = new Map();
  for (const [, quotedName, plain, alias] of sql.matchAll(/\b(?:from|join)\s+(?:"([^"]+)"|([\p{L}_][\p{L}\p{N}_]*))(?:\s+(?:as\s+)?([\p{L}_][\p{L}\p{N}_]*))?/giu)) {
    const table = known.get((quotedName ?? plain).toLowerCase());
    if (!table) continue;
    found.set(table.toLowerCase(), table);
    if (alias && !reserved.has(alias.toLowerCase())) found.set(alias.toLowerCase(), table);
  }
  return found;
};

/**
 * What may stand at a place: { from, options: [{ text, note }] }; null where nothing is to be proposed.
 * `tables` gives the names, `columns(table)` the columns of one as far as they are known; `isAsked` is whether somebody asked for it.
 */
export const propose = (sql, at, tables, columns, isAsked) => {
  const before = sql.slice(0, at), last = [...before.matchAll(tokens)].at(-1);
  if (last && last.index + last[0].length === at && (last[1] ?? last[2] ?? last[4] ?? last[5])) return null;
  const { inQuotes, owner = inQuotes, typed } = /(?:(?:"(?<inQuotes>[^"]+)"|(?<owner>[\p{L}_][\p{L}\p{N}_]*))\.)?"?(?<typed>[\p{L}\p{N}_]*)$/u.exec(before).groups;
  const isTable = /\b(?:from|join)\s+"?[\p{L}\p{N}_]*$/iu.test(before);
  if (!isAsked && !owner && !isTable && typed.length < 2) return null;

  const used = tablesIn(sql, tables);
  const ofTable = name => columns(name).map(column => ({ text: quoted(column.name), note: column.type }));
  const own = owner ? ofTable(used.get(owner.toLowerCase()) ?? "") : [...new Set(used.values())].flatMap(ofTable);
  const all = owner ? own
    : isTable ? tables.map(name => ({ text: quoted(name), note: "table" }))
    : [...own, ...tables.map(name => ({ text: quoted(name), note: "table" })), ...functions.map(name => ({ text: `${name}(`, note: "function" })), ...keywords.map(text => ({ text, note: "" }))];
  const start = typed.toLowerCase(), begins = ({ text }) => text.replace(/^"/, "").toLowerCase().startsWith(start);
  const options = [...new Map(all.filter(begins).map(option => [option.text, option])).values()];
  // What is written out needs no proposal.
  if (options.length === 0 || (!isAsked && options.some(({ text }) => text.toLowerCase() === start))) return null;
  return { from: at - typed.length - (before[at - typed.length - 1] === '"' ? 1 : 0), options: options.slice(0, 50) };
};
