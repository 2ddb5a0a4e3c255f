// What needs attention in an app, and what to do about it. A cause is listed once, with what it affects.

import { path } from "../api.js";
import { hasEnded, titleOf } from "./common.js";

const DAY = 86_400_000;
const PROBLEMS = ["Failed", "Degraded", "Paused", "Stale"], ORDER = [...PROBLEMS, "Missing", "Unknown"];
const needsAttention = node => PROBLEMS.includes(node.state);

const FILE_REMEDIES = {
  Missing: "Run its job again, unless the file was meant to be taken away.",
  Modified: "Save any edits under another name, as the next export replaces the file. Then run its job again.",
  Unreachable: "Ask an operator to check the file's connection.",
};

// People rely on the file of a subscription or a schedule. Any other file is theirs to edit or delete.
const isDoubtfulFile = node => ["Missing", "Unknown"].includes(node.state) && node.file?.isRecurring && node.file.status in FILE_REMEDIES;

// A table inherits being stale or degraded. It is a cause itself if it has a problem that its inputs have not.
const isCause = (node, inputs) => {
  if (node.state === "Stale") return !inputs.some(input => input.state === "Stale" || input.state === "Failed");
  if (node.state !== "Degraded") return true;
  const inherited = new Set(inputs.flatMap(input => input.warnings ?? []));
  return !inputs.some(needsAttention) || (node.warnings ?? []).some(warning => !inherited.has(warning));
};

const affectedBy = (cause, outputsOf) => {
  const found = new Set([cause]);
  // A set's iterator also visits what is added meanwhile.
  for (const node of found) for (const output of outputsOf.get(node.id) ?? []) if (needsAttention(output)) found.add(output);
  return [...found].slice(1);
};

const staleRemedy = node => {
  if (node.schedules?.length > 0) return `Its schedule ${node.schedules[0]} will bring it up to date, unless that is paused or fails.`;
  if (node.kind === "materialized view") return "Refresh the view, or give it a schedule.";
  if (node.kind === "view") return "Edit the view, or bring back what it reads.";
  return node.kind === "model"
      ? "Train the model again, if the new rows matter." : "Run its job again, or deliver the data that it waits for.";
};

const degradedRemedy = node => node.kind === "materialized view" ? "Correct the rows that the view reads, and refresh the view."
  : "Open the table, whose page has the files and checks in question.";

const remedyOf = (node, job, dataset) => {
  if (isDoubtfulFile(node)) return FILE_REMEDIES[node.file.status];
  if (node.state === "Paused") return "Resume the stream when its events should be processed again.";
  if (node.state === "Stale") return staleRemedy(node);
  if (node.state === "Degraded") return dataset?.unloaded?.[0]?.remedy ?? degradedRemedy(node);
  if (job?.status === "Failed") return job.error?.advice || "Correct the cause, and run its job again.";
  return node.kind === "stream" ? "The stream's page has its alarms and dead letters." : "Correct the cause, and run its job again.";
};

// Single exports of one source, such as a file for each day, become stale together. They are one item, under the latest file.
const groupFiles = causes => {
  const keyOf = node => node.state === "Stale" && node.file && !node.file.isRecurring ? `files of ${node.inputs}` : node.id;
  return [...Map.groupBy(causes, keyOf).values()].map(group => group.sort((a, b) => new Date(b.updatedAt) - new Date(a.updatedAt)));
};

const ofNodes = (nodes, jobs, datasets) => {
  const [byId, jobsById] = [nodes, jobs].map(all => new Map(all.map(one => [one.id, one])));
  const datasetsById = new Map(datasets.map(one => [`datasets/${one.name}`, one]));
  const outputsOf = new Map([...Map.groupBy(nodes.flatMap(node => node.inputs.map(input => [input, node])), ([input]) => input)]
    .map(([input, edges]) => [input, edges.map(([, node]) => node)]));
  // A table that its job has failed to create is listed as that job.
  const wasNeverCreated = node => node.kind === "dataset" && !datasetsById.has(node.id) && jobsById.get(node.jobId)?.status === "Failed";
  const causes = nodes.filter(node => needsAttention(node) && !datasetsById.get(node.id)?.isCopy && !wasNeverCreated(node)
    && isCause(node, node.inputs.map(id => byId.get(id)).filter(Boolean)));
  return groupFiles([...causes, ...nodes.filter(isDoubtfulFile)]).map(([node, ...others]) => {
    const remedy = remedyOf(node, jobsById.get(node.jobId), datasetsById.get(node.id));
    const reason = (node.detail ?? node.warnings?.[0])?.replace(remedy, "").trim();
    const affected = [...others, ...affectedBy(node, outputsOf)];
    return { key: node.id, state: node.state, node, jobId: node.jobId, reason, remedy, affected };
  });
};

// A failure is over once the same job has run again. A step's failure is that of its workflow.
const ofJobs = (jobs, known) => {
  const latest = [...Map.groupBy(jobs, job => `${job.name}\n${titleOf(job)}`).values()].map(([newest]) => newest);
  const isOfKnownStep = job => job.kind === "workflow" && [...known].some(id => id?.startsWith(job.id));
  const workflows = jobs.filter(job => job.kind === "workflow" && hasEnded(job.status));
  const isStep = job => workflows.some(workflow => workflow !== job && job.id.startsWith(workflow.id));
  return latest
    .filter(job => job.status === "Failed" && Date.now() - new Date(job.updatedAt) < DAY)
    .filter(job => !known.has(job.id) && !isOfKnownStep(job) && !isStep(job))
    .map(job => ({
      key: job.id, state: "Failed", title: titleOf(job), href: `#/jobs/${path(job.id)}`, reason: job.error?.message,
      subtitle: job.title ? job.name : "job",
      remedy: job.error?.advice || "Correct the cause and run the job again, or delete the job.", affected: [],
    }));
};

/** The items, the worst first. `jobs` are the newest first. Each has `state`, `reason`, `remedy`, `affected`, and a `node` or a `title`. */
export const attention = ({ nodes, jobs, datasets }) => {
  const items = ofNodes(nodes, jobs, datasets);
  return [...items, ...ofJobs(jobs, new Set(items.map(item => item.jobId)))].sort((a, b) =>
      ORDER.indexOf(a.state) - ORDER.indexOf(b.state));
};
