// The page of a table or a view: its state, rows, checks and deliveries, and in tabs its definition, profile, history and files.

import { call, path } from "../api.js";
import { h, morph, stay } from "../dom.js";
import { ago, bytes, moment, plural } from "../format.js";
import { aliasesOf, identifier, nodeLink } from "../parts/catalog.js";
import { act, card, confirm, empty, fault, head, pill, tabs, toast, toneOf } from "../parts/common.js";
import { exportDownload } from "../parts/export.js";
import { deliveriesCard, hasDeliveries } from "../parts/deliveries.js";
import { completion, slug } from "../parts/job-form.js";
import { loadOptionsCard } from "../parts/load-options.js";
import { scheduleCard } from "../parts/schedules.js";
import { highlight } from "../parts/sql.js";
import { checksCard } from "../parts/table-checks.js";
import { columnsCard } from "../parts/table-columns.js";
import { TableData } from "../parts/table-data.js";
import { filesCard, historyCard, unloadedCard } from "../parts/table-storage.js";
import { dropPlace } from "../parts/upload.js";

const link = (text, href) => h("a", { class: "button", key: text, href }, text);

const isRefreshable = entry => entry?.kind === "materialized view" && !entry.isStreaming;

const TABS = [["definition", "Definition"], ["profile", "Profile"], ["history", "History"], ["files", "Files"]];

const summary = ({ kind, entry, dataset, node }) => h("section", { class: "plan", "aria-label": "Overview" },
  h("div", { class: "actions spaced" },
    node && pill(node.state),
    kind && h("span", { class: "tag" }, entry?.isStreaming ? `${kind} over a stream` : kind),
    dataset && h("span", {}, `${plural(dataset.rows, "row")} in ${plural(dataset.files, "file")}, ${bytes(dataset.bytes)}`),
    node?.updatedAt && h("span", { title: moment(node.updatedAt) }, `updated ${ago(node.updatedAt)}`),
    node?.freshness && h("span", {}, `freshness target ${node.freshness.target}`),
    entry?.owner && h("span", {}, `owned by ${entry.owner}`),
    node?.jobId && h("a", { href: `#/jobs/${path(node.jobId)}` }, "Last job")),
  (dataset ?? entry)?.comment && h("p", {}, (dataset ?? entry).comment));

const stateNote = node => h("div", { class: `fault ${toneOf(node.state)}`, role: "status" },
  h("p", {}, h("strong", {}, `${node.state}: `), node.detail),
  node.state !== "Stale" && node.warnings?.filter(warning => warning !== node.detail).map(warning => h("p", {}, warning)),
  node.freshness?.alarm && node.freshness.alarm !== node.detail && h("p", {}, node.freshness.alarm));

const definitionCard = ({ definition, entry }) => card("SQL", null,
  h("pre", { class: "text wrapped", tabindex: 0, role: "region", "aria-label": "Definition" }, highlight(definition)),
  aliasesOf(entry).map(([name, dataset]) => h("p", { class: "body hint" }, h("code", {}, name), ` is the dataset ${dataset}.`)));

const neighbours = (title, nodes) => h("div", { class: "half plan" }, h("h3", {}, title),
  nodes.length === 0 ? h("p", { class: "hint" }, "Nothing that you can see.")
    : h("ul", { class: "plan", "aria-label": title }, nodes.map(node =>
      h("li", { class: "neighbour" }, pill(node.state),
        h("span", {}, nodeLink(node), " ", h("span", { class: "hint" }, node.kind), " ", exportDownload(node))))));

const lineageCard = ({ node, lineage }) => card("Lineage", h("a", { href: `#/lineage/${path(node.id)}` }, "Show graph"),
  h("div", { class: "body columns" },
    neighbours("Made from", lineage.nodes.filter(other => node.inputs.includes(other.id))),
    neighbours("Feeds", lineage.nodes.filter(other => other.inputs.includes(node.id)))));

export default (root, context, { id, query }) => {
  const data = new TableData(id, context.signal, () => draw(), TABS.find(([tab]) => tab === query.get("tab"))?.[0] ?? "definition");
  const place = dropPlace({ dataset: id, draw: () => draw(), done: () => load(), signal: context.signal });
  let filesBy = "Partitions", isRefreshing = false, refreshError = null, editsOptions = false;
  context.title(id);

  const run = async (name, query) => {
    const job = await call("api/jobs", { method: "POST", json: { kind: "batch", name: `${name}-${slug(id)}`, query } });
    for (const warning of (await completion(job.id, context.signal)).output?.warnings ?? []) toast(warning);
  };

  const refresh = async () => {
    isRefreshing = true;
    refreshError = null;
    draw();
    try {
      await run("refresh", `refresh materialized view ${identifier(id)}`);
      toast(`Refreshed ${id}.`);
    } catch (error) {
      refreshError = error;
    }
    isRefreshing = false;
    await load();
  };

  const optionsEditor = () => ({
    isOpen: editsOptions,
    open: () => { editsOptions = true; draw(); },
    save: async statements => {
      for (const statement of statements) await run("options", statement);
      editsOptions = false;
      await load();
    },
  });

  const remove = async () => {
    const noun = data.dataset ? "dataset" : data.kind;
    const what = data.dataset ? `All rows of ${id} and its earlier versions` : `The definition of ${id}`;
    const warning = `${what} will be permanently deleted. Jobs that read it will fail.`;
    if (!await confirm(`Delete this ${noun}?`, warning, `Delete ${noun}`)) return;
    if (data.kind === "table") await call(data.address, { method: "DELETE" });
    else await run("drop", `drop ${data.kind} ${identifier(id)}`);
    toast(`Deleted ${id}.`);
    location.hash = "#/datasets";
  };

  const actions = ({ entry, dataset, maySubmit }) => [
    maySubmit && isRefreshable(entry)
      && h("button", { type: "button", key: "refresh", class: "primary", disabled: isRefreshing, onclick: refresh },
        isRefreshing ? "Refreshing …" : "Refresh"),
    maySubmit && entry?.query && link("Edit", `#/query/edit?view=${path(id)}`),
    maySubmit && isRefreshable(entry) && data.schedules?.length === 0 && link("Schedule", `#/jobs/+times?table=${path(id)}`),
    data.mayQuery && data.hasRows && link(dataset ? "Query dataset" : "Query view", `#/query?table=${path(id)}`),
    maySubmit && dataset && link("Train a model", `#/training/+?dataset=${path(id)}`),
    data.isCreated && link("Grants", `#/access/${path(id)}`),
    data.isOperator && data.isCreated && h("button", { type: "button", key: "delete", class: "danger", onclick: act(remove) }, "Delete"),
  ];

  // One cause often fails several parts. That a view is no dataset is no error.
  const errors = () => {
    const failed = [...data.errors].filter(([part, error]) => part !== "dataset" || error.status !== 404);
    const messages = new Set([refreshError?.message, data.entry?.fault, ...failed.map(([, error]) => error.message)]);
    const shown = [...messages].filter(message => message && message !== data.node?.detail);
    return shown.length > 0 && shown.map(message => fault({ message }));
  };

  // The cost of a plain view is unknown, so it runs on request.
  const rowsCard = () => {
    if (data.rows) return h("section", { class: "card", "aria-label": "Rows" }, stay(data.rows));
    return data.kind === "view" && data.mayQuery && h("section", { class: "card body", "aria-label": "Rows" },
      h("button", { type: "button", class: "primary", onclick: act(() => data.loadRows()) }, "Run the view"));
  };

  const showTab = tab => {
    history.replaceState(null, "", `#/datasets/${path(id)}?tab=${tab}`);
    data.showTab(tab).catch(() => {});
  };

  const roleHint = () => data.me && !data.mayQuery && h("p", { class: "hint" }, "Its SQL, owner and profile need the analyst role.");

  const tabSections = {
    definition: ({ node }) => ({
      role: roleHint(),
      definition: data.definition && definitionCard(data),
      lineage: node && lineageCard(data),
      schedules: data.schedules?.length > 0 && data.schedules.map(scheduleCard),
    }),
    profile: ({ dataset, columns }) => ({
      role: roleHint(),
      columns: columns.length > 0
        && columnsCard(columns, dataset?.partitionColumns ?? [], data.profile, data.mayQuery && data.hasRows && (() => data.loadProfile())),
    }),
    history: () => ({ history: data.history?.length > 0 && historyCard(data.history) }),
    files: ({ dataset }) => ({
      upload: data.kind === "table" && data.maySubmit
        && card("Add files", "replaces any file with the same path", h("div", { class: "body" }, place())),
      options: dataset && data.kind !== "materialized view" && loadOptionsCard(dataset, data.maySubmit ? optionsEditor() : null),
      files: data.files?.length > 0 && filesCard(data.files, filesBy, by => { filesBy = by; draw(); }),
    }),
  };

  const sections = ({ dataset, node }) => ({
    errors: errors(),
    state: node?.detail && stateNote(node),
    rows: rowsCard(),
    checks: checksCard(data),
    deliveries: hasDeliveries(data.deliveries) && deliveriesCard(data.deliveries, until => data.loadDeliveries(until)),
    unloaded: dataset?.unloaded && unloadedCard(dataset),
    tabs: h("div", {}, tabs("Details", dataset ? TABS : TABS.slice(0, 2), data.tab, showTab)),
    ...tabSections[data.tab](data),
  });

  const absence = () => {
    const error = data.errors.get("dataset");
    return error?.status === 404 ? h("div", { class: "card" }, empty("datasets", "Dataset not found", error.message)) : errors();
  };

  const draw = () => morph(root, [
    h("p", { class: "crumb" }, h("a", { href: "#/datasets" }, "Datasets")),
    data.exists ? head(id, summary(data), actions(data)) : head(id, !data.isLoaded && "Loading"),
    data.exists && h("div", { class: "stack", key: "sections" },
      Object.entries(sections(data)).map(([key, content]) => content ? h("div", { class: "stack", key }, content) : null)),
    !data.exists && data.isLoaded && absence(),
  ]);

  const load = context.every(15000, () => data.load());
  draw();
};
