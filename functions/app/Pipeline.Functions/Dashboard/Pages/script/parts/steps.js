// The steps of a workflow: their graph, and a table with each step's job.

import { call, path } from "../api.js";
import { h } from "../dom.js";
import { count, duration } from "../format.js";
import { card, pill, table } from "./common.js";
import { dag } from "./dag.js";

// A node shows the first of these that any of its jobs has.
const states =
  { Running: "busy", Retrying: "busy", Failed: "bad", Canceled: "", Waiting: "", Skipped: "", Completed: "good", Reused: "good" };
const word = status => status === "Canceled" ? "cancelled" : status.toLowerCase();

// The values of a forEach share a node, and so do the dates of a backfill.
const nodeOf = name => /^\d/.test(name) ? "runs" : name.split("[")[0];

const nodes = steps => [...new Set(steps.map(step => nodeOf(step.name)))].map(name => {
  const jobs = steps.filter(step => nodeOf(step.name) === name);
  const status = Object.keys(states).find(one => jobs.some(step => step.status === one));
  const done = jobs.filter(step => states[step.status] === "good").length;
  return {
    name, state: states[status], tasksDone: done, tasksTotal: jobs.length,
    dependsOn: [...new Set(jobs.flatMap(step => step.dependsOn.map(nodeOf)))].filter(other => other !== name),
    label: `${jobs[0].kind} · ${word(status)}${jobs.length > 1 ? ` · ${count(done)}/${count(jobs.length)}` : ""}`,
  };
});

// An edge that others imply would run behind the nodes between its ends.
const reduced = all => {
  const byName = new Map(all.map(node => [node.name, node])), known = new Map();
  const ancestors = name => {
    if (!known.has(name)) {
      known.set(name, new Set());
      known.set(name, new Set(byName.get(name).dependsOn.flatMap(other => [other, ...ancestors(other)])));
    }
    return known.get(name);
  };
  return all.map(
    node => ({ ...node, dependsOn: node.dependsOn.filter(name => !node.dependsOn.some(other => ancestors(other).has(name))) }));
};

const row = step => h("tr", { key: step.name },
  h("td", {}, step.jobId ? h("a", { href: `#/jobs/${path(step.jobId)}` }, step.name) : step.name),
  h("td", {}, step.kind),
  h("td", {}, pill(step.status), step.attempts > 1 && h("span", { class: "hint" }, ` attempt ${step.attempts}`)),
  h("td", {}, step.dependsOn.join(", ")),
  h("td", { class: "num" }, step.milliseconds == null ? "" : duration(step.milliseconds)),
  h("td", { class: "num" }, step.summary ?? (step.rows == null ? "" : count(step.rows))),
  h("td", { class: "hint name" }, step.note ?? ""));

const columns = [{ text: "Step" }, { text: "Kind" }, { text: "Status" }, { text: "After" },
  { text: "Duration", num: true }, { text: "Rows", num: true }, { text: "Note" }];

export default (id, context, draw) => {
  let steps = [];
  return {
    refresh: async () => {
      ({ steps } = await call(`api/jobs/${path(id)}/steps`, { signal: context.signal }));
      draw();
    },
    nodes: job => steps.length > 0 && card("Steps", null, dag(reduced(nodes(steps)), job.status), table("Steps", columns, steps.map(row))),
  };
};
