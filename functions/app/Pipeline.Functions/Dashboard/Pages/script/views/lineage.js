// What feeds what: datasets, views, streams and models, how fresh each is, and what has failed. The address may name one to focus on.

import { call, path } from "../api.js";
import { h, morph, stay } from "../dom.js";
import { ago, count, plural } from "../format.js";
import { allDatasets, copiesToggle, nodeLink } from "../parts/catalog.js";
import { card, fault, head, maySubmit, message, pill, recordTable, searchField } from "../parts/common.js";
import { exportDownload } from "../parts/export.js";
import { noData, nothingVisible } from "../parts/job-form.js";
import { lineageGraph } from "../parts/lineage-graph.js";

// The layout of more would block the page for seconds.
const MAX_EDGES = 600;
const columns = ["Name", "Inputs", "State", "Updated", ""].map(text => ({ text }));

// A set's iterator also visits what is added meanwhile.
const reachable = (id, edges, from, to) => {
  const found = new Set([id]), outgoing = Map.groupBy(edges, edge => edge[from]);
  for (const one of found) for (const edge of outgoing.get(one) ?? []) found.add(edge[to]);
  return found;
};

const edgesOf = nodes => {
  const ids = new Set(nodes.map(node => node.id));
  return nodes.flatMap(node => node.inputs.filter(input => ids.has(input)).map(input => ({ input, output: node.id })));
};

const relatedTo = (id, nodes) => {
  const edges = edgesOf(nodes), upstream = reachable(id, edges, "output", "input"), downstream = reachable(id, edges, "input", "output");
  return nodes.filter(node => upstream.has(node.id) || downstream.has(node.id));
};

const row = (node, names) => h("tr", { key: node.id },
  h("td", { class: "name" }, nodeLink(node), " ", exportDownload(node), h("div", { class: "hint" }, node.kind)),
  h("td", { class: "name" }, node.inputs.map(id => [h("span", { class: "tag" }, names.get(id)), " "])),
  h("td", {}, pill(node.state), message(node.detail)),
  h("td", { class: "keep" }, node.updatedAt && ago(node.updatedAt)),
  h("td", { class: "keep" }, h("a", { href: `#/lineage/${path(node.id)}`, "aria-label": `Focus on ${node.name}` }, "Focus"),
    node.jobId && [" · ", h("a", { href: `#/jobs/${path(node.jobId)}`, "aria-label": `Open the job of ${node.name}` }, "Job")]));

export default (root, context, { id: focus }) => {
  let all = null, me = null, copies = new Set(), failure = null, search = "", showsCopies = false;
  const graph = lineageGraph();

  const focusNote = () => {
    const node = all.find(one => one.id === focus);
    return h("p", { key: "focus" }, node ? ["What feeds ", nodeLink(node), ", and what it feeds. "] : `The lineage has no ${focus}. `,
      node?.download && [exportDownload(node), " "],
      h("a", { href: "#/lineage" }, "Show all"));
  };

  const graphCard = edges => {
    if (edges.length === 0) return h("p", { class: "card body hint" }, "Views, jobs and streams that write data connect it here.");
    if (edges.length > MAX_EDGES)
      return h("p", { class: "card body hint" }, `${count(edges.length)} connections are too many to draw. Focus on an item below.`);
    return h("div", { key: "graph" }, card("Graph", graph.controls(), stay(graph.root)));
  };

  const draw = () => {
    if (!all?.length) {
      morph(root, [head("Lineage", !all && !failure && "Loading"), failure && fault(failure),
        all && (maySubmit(me) ? noData(context, () => refresh()) : nothingVisible())]);
      return;
    }
    const nodes = focus ? relatedTo(focus, all) : all.filter(node => showsCopies || !copies.has(node.id));
    const found = nodes.filter(node => `${node.name} ${node.state}`.toLowerCase().includes(search.toLowerCase()));
    const inState = state => nodes.filter(node => node.state === state).length;
    const degraded = inState("Degraded") > 0 ? `${inState("Degraded")} degraded, ` : "";
    const names = new Map(all.map(node => [node.id, node.name])), edges = edgesOf(nodes);
    morph(root, [
      head("Lineage", `${plural(nodes.length, "item")}, ${inState("Stale")} stale, ${degraded}${inState("Failed")} failed`),
      failure && fault(failure),
      h("div", { class: "stack", key: "lineage" },
        h("div", { class: "bar", role: "search" }, searchField("Name or state", search, text => { search = text; draw(); }),
          !focus && copiesToggle(copies.size, showsCopies, isOn => { showsCopies = isOn; draw(); })),
        focus ? focusNote() : null,
        graphCard(edges),
        h("div", { class: "card", key: "list" }, found.length === 0 ? h("p", { class: "body hint" }, "Nothing matches.")
          : recordTable("Lineage", columns, found.map(node => row(node, names))))),
    ]);
    if (!graph.root.isConnected) return;
    const linked = new Set(edges.flatMap(edge => [edge.input, edge.output]));
    graph.show(nodes.filter(node => linked.has(node.id)), new Set(search ? found.map(node => node.id) : [focus]));
  };

  const refresh = context.every(15000, async () => {
    try {
      const [lineage, datasets] = await Promise.all([call("api/lineage", { signal: context.signal }), allDatasets(context.signal)]);
      if (lineage.nodes.length === 0) me ??= await call("api/me", { signal: context.signal });
      all = lineage.nodes;
      copies = new Set(datasets.filter(one => one.isCopy).map(one => `datasets/${one.name}`));
      failure = null;
    } catch (error) {
      if (error.name === "AbortError") throw error;
      failure = error.status ? error : null;
    }
    draw();
  });
  draw();
};
