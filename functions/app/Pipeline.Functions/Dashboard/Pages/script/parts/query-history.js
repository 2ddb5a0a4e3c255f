// The queries that the app has recorded. They are loaded on request only.

import { call, path } from "../api.js";
import { h } from "../dom.js";
import { ago, count, duration, moment } from "../format.js";
import { act, card, table } from "./common.js";

const MAX_SHOWN = 200;
const columns = [
  { text: "Time" }, { text: "User" }, { text: "SQL" }, { text: "Outcome" }, { text: "Duration", num: true }, { text: "Rows", num: true },
];

const outcome = query => query.jobId
  ? h("a", { href: `#/jobs/${path(query.jobId)}` }, `job ${query.jobId}`)
  : h("span", { class: `pill ${["failed", "denied"].includes(query.outcome) ? "bad" : ""}` }, query.outcome);

/** `open` puts a query into the editor, and `draw` redraws the page. */
export const queryHistory = (context, open, draw) => {
  let queries = null, token = null;

  const load = async (earlier, after) => {
    const page = await call(`api/queries?continuationToken=${after}`, { signal: context.signal });
    queries = [...earlier, ...page.queries];
    token = page.continuationToken;
    draw();
  };
  const hide = () => { queries = null; draw(); };
  const link = sql => h("a", { href: "#/query", title: "Open in the editor", onclick: event => { event.preventDefault(); open(sql); } },
    h("code", { css: { "white-space": "normal" } }, sql.length > MAX_SHOWN ? `${sql.slice(0, MAX_SHOWN)}…` : sql));
  const row = query => h("tr", { key: query.id },
    h("td", { title: moment(query.at), css: { "white-space": "nowrap" } }, ago(query.at)), h("td", {}, query.user),
    h("td", { css: { "min-width": "10rem", "overflow-wrap": "anywhere" } }, query.sql ? link(query.sql) : "Not shown in this region"),
    h("td", {}, outcome(query)),
    h("td", { class: "num" }, duration(query.durationMs)), h("td", { class: "num" }, count(query.rows)));
  const older = () => h("button", { type: "button", onclick: act(() => load(queries, token)) }, "Load older queries");

  return {
    hide,
    button: () => h("button", { type: "button", "aria-expanded": String(!!queries), onclick: act(() => queries ? hide() : load([], "")) },
      "History"),
    card: () => queries && h("div", { key: "history" }, card("History", "Last 30 days",
      queries.length === 0 ? h("p", { class: "body hint" }, "No queries yet.") : table("Query history", columns, queries.map(row)),
      token && h("div", { class: "body" }, older()))),
  };
};
