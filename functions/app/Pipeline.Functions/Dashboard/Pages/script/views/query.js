// SQL over the datasets: an editor, and beneath it the rows, the plan, or the job that a large query becomes.

import { call, path } from "../api.js";
import { h, morph, stay } from "../dom.js";
import { duration, plural } from "../format.js";
import { pickableDatasets } from "../parts/catalog.js";
import { fromLink, toLink } from "../parts/chart-settings.js";
import { act, ask, bar, card, hasEnded, head, pill, tabs, toast } from "../parts/common.js";
import { chartDraft, queryDraft } from "../parts/draft.js";
import { queries } from "../parts/queries.js";
import { queryHistory } from "../parts/query-history.js";
import { MOST, ofJob, resultBody } from "../parts/result.js";
import { placeOf, quoted } from "../parts/sql.js";
import { sqlEditor } from "../parts/sql-editor.js";
import { share, standing, tone } from "./jobs.js";

// What the last query gave: it outlasts a look at another view.
const known = { name: "", sql: "", rows: null, note: "", plan: null, job: null, failure: null };

// The result of SHOW CREATE TABLE, of which a cell would show one line.
const definition = ({ columns, rows }) => columns.length === 1 && columns[0].name === "create_statement" && rows.length === 1
  ? h("pre", { class: "text wrapped", keep: true, key: Symbol("definition"), tabindex: 0 }, rows[0][0]) : null;

const currentChart = () => JSON.parse(chartDraft.get());

// A chart's `rerun` is SQL that is run again without asking: that of a result which needed no job, so it is small and writes nothing.
const keepsChart = rerun => ({
  chart: currentChart(),
  onchart: chart => chartDraft.set(JSON.stringify(chart && { ...chart, rerun })),
  link: chart => toLink(known.sql, chart),
});

export default (root, context, { query }) => {
  let datasets = null, side = "tables", running = null;
  const columns = new Map();
  const load = async (name, then) => {
    if (columns.has(name)) return;
    columns.set(name, []);
    try {
      columns.set(name, (await call(`api/datasets/${path(name)}`, { signal: context.signal })).columns);
      then();
    } catch {
      columns.delete(name);
    }
  };

  const editor = sqlEditor({
    label: "SQL", tables: () => (datasets ?? []).map(one => one.name), onrun: () => run(), oninput: () => queryDraft.set(editor.value),
    columns: name => { if (name) load(name, editor.suggest); return columns.get(name) ?? []; },
  });

  const send = (sql, parameters, options) => call(`api/query?${parameters}`, { method: "POST", body: sql, ...options });
  const follow = job => { known.job = { status: "Pending", ...job }; watch(); };
  // All rows as a file: the query runs once more, and may be the work of a job by now.
  const file = sql => async parameters => {
    const found = await send(sql, parameters, { as: "blob" });
    if (!/^application\/json\b/.test(found.type)) return found;
    toast("The query is running as a job. Download its rows when it completes.");
    follow(JSON.parse(await found.text()));
    return null;
  };

  const run = async (isPlan = false) => {
    const text = editor.value, sql = isPlan && !/^\s*explain\s/i.test(text) ? `explain ${text}` : text;
    if (!text.trim()) { editor.focus(); return; }
    running?.abort();
    const mine = running = new AbortController(), start = performance.now();
    // Who asks for the plan still wants the rows.
    Object.assign(known, { plan: null, failure: null, ...isPlan ? {} : { sql: text, rows: null, job: null } });
    if (query.has("sql") && query.get("sql") !== text) history.replaceState(null, "", "#/query");
    queries.ran(text);
    recorded.hide();
    draw();
    try {
      const answer = await send(sql, `top=${MOST}`, { signal: AbortSignal.any([mine.signal, context.signal]) });
      if (!answer.columns) follow(answer);
      else if (/^\s*explain\s/i.test(sql)) known.plan = answer.rows.map(([line]) => line);
      else {
        known.note = `${plural(answer.rowCount, "row")} · ${duration(performance.now() - start)}${answer.cached ? " · cached" : ""}`;
        known.warnings = answer.warnings;
        known.rows = definition(answer) ?? resultBody("Rows", known.name || "query", answer, { file: file(text), ...keepsChart(text) });
      }
    } catch (error) {
      if (error.name !== "AbortError") {
        const place = placeOf(error, text);
        known.failure = error;
        if (place >= 0 && editor.value === text) editor.mark(place);
      }
    } finally {
      if (running === mine) running = null;
    }
    draw();
  };

  const open = (sql, name = "", chart = null) => {
    if (editor.value.trim() && editor.value !== sql) queries.ran(editor.value);
    editor.value = sql;
    known.name = name;
    queryDraft.set(sql);
    chartDraft.set(JSON.stringify(chart));
    editor.focus();
    draw();
    if (chart?.rerun === sql) run();
  };
  const recorded = queryHistory(context, open, () => draw());
  const saveAs = async () => {
    const name = await ask("Save query", "Name", known.name, "Save");
    if (!name) return;
    queries.save(name, editor.value, currentChart());
    known.name = name;
    side = "saved";
    draw();
  };

  const tablesList = () => datasets === null ? h("p", { class: "hint" }, "Loading") : datasets.length === 0 ? h("p", { class: "hint" }, "No datasets yet. ", h("a", { href: "#/datasets" }, "Upload a file"))
    : datasets.map(({ name }) => h("details", { key: name, ontoggle: event => { if (event.target.open) load(name, draw); } }, h("summary", {}, name),
      h("ul", {}, (columns.get(name) ?? []).map(column => h("li", {}, h("button", { type: "button", title: "Insert", onclick: () => editor.insert(quoted(column.name)) }, column.name), h("small", {}, column.type))))));
  const savedList = () => {
    const saved = queries.saved();
    return saved.length === 0 ? h("p", { class: "hint" }, "Saved queries are stored in this browser.")
      : h("ul", {}, saved.map(({ name, sql, chart }) => h("li", { key: name },
        h("button", { type: "button", title: sql, onclick: () => open(sql, name, chart) }, name),
        h("button", { type: "button", class: "remove", "aria-label": `Delete query ${name}`, onclick: () => { queries.remove(name); draw(); } }, "×"))));
  };
  const recentList = () => queries.recent().length === 0 ? h("p", { class: "hint" }, "Queries that you run are listed here.")
    : h("ul", {}, queries.recent().map(sql => h("li", { key: sql }, h("button", { type: "button", title: sql, onclick: () => open(sql) }, sql.replaceAll(/\s+/g, " ")))));

  const job = () => card("Job", h("a", { href: `#/jobs/${path(known.job.id)}` }, "Show tasks"), h("div", { class: "body stack" },
    h("p", { class: "actions" }, pill(known.job.status), known.job.createdAt && standing(known.job)), bar(share(known.job), tone(known.job), "Query progress"),
    hasEnded(known.job.status) ? null : h("div", {}, h("button", { type: "button", onclick: act(() => call(`api/jobs/${path(known.job.id)}`, { method: "DELETE" })) }, "Cancel"))));

  const draw = () => morph(root, [
    head("Query", "Query your datasets by name with SQL"),
    h("div", { class: "stack" }, h("div", { class: "columns" },
      h("div", { class: "two-thirds", key: "sql" }, card("SQL", known.name || "Ctrl + Enter to run", h("div", { class: "body stack" }, stay(editor.root),
        h("div", { class: "actions" },
          running ? h("button", { type: "button", key: "stop", onclick: () => running?.abort() }, "Stop") : h("button", { type: "button", key: "run", class: "primary", onclick: () => run() }, "Run"),
          h("button", { type: "button", onclick: () => run(true) }, "Show plan"), h("button", { type: "button", onclick: saveAs }, "Save"),
          h("a", { class: "button", href: "#/query/view" }, "Save as view"), recorded.button(),
          running && h("span", { class: "hint", role: "status" }, "Running …"))))),
      h("div", { key: "outcome", class: "stack" },
        recorded.card(),
        known.failure && h("div", { class: "fault", role: "alert" }, h("strong", {}, known.failure.message)),
        known.plan && h("div", { key: "plan" }, card("Plan", null, h("ul", { class: "body plan" }, known.plan.map(line => h("li", {}, line))))),
        known.job && h("div", { key: "job" }, job()),
        known.rows && known.warnings?.map(warning => h("p", { class: "fault warn", role: "status" }, warning)),
        known.rows && h("div", { key: "rows" }, card("Result", known.note, stay(known.rows)))),
      h("div", { class: "third aside", key: "side" }, h("section", { class: "card", "aria-label": "Tables and queries" },
        h("header", {}, tabs("Show", [["tables", "Tables"], ["saved", "Saved"], ["recent", "Recent"]], side, value => { side = value; draw(); })),
        h("div", { class: "body picks", key: side }, side === "tables" ? tablesList() : side === "saved" ? savedList() : recentList()))))),
  ]);

  const watch = context.every(1000, async () => {
    const { job: followed } = known;
    if (!followed || hasEnded(followed.status)) return;
    const address = `api/jobs/${path(followed.id)}`, now = await call(address, { signal: context.signal });
    const result = now.output ? await call(`${address}/result?top=1000`, { signal: context.signal }) : null;
    if (known.job !== followed) return;
    known.job = now;
    known.warnings = now.output?.warnings;
    if (result) {
      result.warnings ??= known.warnings;
      known.note = plural(result.rowCount, "row");
      known.rows = resultBody("Rows", known.name || "query", result, { ...ofJob(address, result), ...keepsChart(null) });
    }
    if (now.error) known.failure = new Error(now.error.message);
    draw();
  });
  context.every(15000, async () => { datasets = await pickableDatasets(context.signal); draw(); });

  editor.value = queryDraft.get() ?? "";
  const table = query.get("table");
  if (table !== null) {
    // Once: who comes back or reloads finds what was written since.
    history.replaceState(null, "", "#/query");
    open(`select *\nfrom ${quoted(table)}\nlimit 1000`);
    run();
  } else if (query.has("sql") && query.get("sql") !== known.sql) {
    // Anybody may have written a link, and its SQL would run with the reader's rights.
    Object.assign(known, { sql: "", rows: null, job: null, plan: null, failure: null });
    open(query.get("sql"), "", fromLink(query));
    toast("Check the SQL of this link, then run it.");
  } else if (currentChart()?.rerun === editor.value) run();
  draw();
};
