// What feeds what: datasets, views, streams and models, how fresh each is, and what has failed.

import { call, path } from "../api.js";
import { h, morph } from "../dom.js";
import { ago, plural } from "../format.js";
import { card, fault, head, pill, table } from "../parts/common.js";
import { dag } from "../parts/dag.js";
import { noData } from "../parts/job-form.js";

const tones = { Fresh: "good", Running: "busy", Stale: "warn", Paused: "warn", Failed: "bad", Missing: "bad" };
const pages = { dataset: "datasets/", "materialized view": "datasets/", view: "query?table=", stream: "streams/", model: "training/" };
const columns = ["Name", "Kind", "Inputs", "State", "Updated", "Detail", "Job"].map(text => ({ text }));

export default (root, context) => {
  let nodes = null, failure = null;

  const graph = () => {
    const read = new Set(nodes.flatMap(node => node.inputs)), linked = nodes.filter(node => node.inputs.length || read.has(node.id));
    return linked.length === 0 ? h("p", { class: "card body hint" }, "Views, jobs and streams that write data connect it here.")
      : card("Graph", "from inputs on the left to what is made of them", dag(linked.map(node => ({
        name: node.id, title: node.name, dependsOn: node.inputs, state: tones[node.state] ?? "", label: node.kind,
        note: [node.state === "Unknown" ? null : node.state, node.updatedAt && ago(node.updatedAt)].filter(Boolean).join(" · "),
      })), "", null, "Lineage graph"));
  };

  const row = (node, names) => h("tr", { key: node.id },
    h("td", {}, pages[node.kind] && node.state !== "Missing"
      ? h("a", { href: `#/${pages[node.kind]}${path(node.name)}` }, h("b", {}, node.name)) : node.name),
    h("td", {}, node.kind),
    h("td", {}, node.inputs.map(id => [h("span", { class: "tag" }, names.get(id)), " "])),
    h("td", {}, pill(node.state)),
    h("td", {}, node.updatedAt ? ago(node.updatedAt) : "–"),
    h("td", {}, node.detail),
    h("td", {}, node.jobId && h("a", { href: `#/jobs/${path(node.jobId)}`, "aria-label": `Open the job of ${node.name}` }, "Open")));

  const draw = () => {
    const count = state => nodes.filter(node => node.state === state).length, names = new Map(nodes?.map(node => [node.id, node.name]));
    morph(root, [
      head("Lineage", nodes ? `${plural(nodes.length, "item")}, ${count("Stale")} stale, ${count("Failed")} failed` : "Loading"),
      failure && fault(failure),
      nodes?.length === 0 && noData(context, () => refresh()),
      nodes?.length > 0 && h("div", { class: "stack" }, graph(),
        h("div", { class: "card" }, table("Lineage", columns, nodes.map(node => row(node, names))))),
    ]);
  };

  const refresh = context.every(15000, async () => {
    try {
      [{ nodes }, failure] = [await call("api/lineage", { signal: context.signal }), null];
    } catch (error) {
      if (error.name === "AbortError") throw error;
      failure = error.status ? error : null;
    }
    draw();
  });
  draw();
};
