// What needs attention in an app. A cause is listed once, with what it affects.

import { path } from "../api.js";
import { hasEnded, schedulePage, titleOf } from "./common.js";
import { isInDoubt, remedyOf } from "./remedies.js";

const DAY = 86_400_000;
const PROBLEMS = ["Failed", "Degraded", "Paused", "Stale"], ORDER = [...PROBLEMS, "Missing", "Unknown"];

// A snapshot is meant to keep the rows of its time.
const needsAttention = node => PROBLEMS.includes(node.state) && !(node.state === "Stale" && node.file?.kind === "Snapshot");

// People rely on the file of a subscription or a schedule. Any other file is theirs to edit or delete.
const isDoubtfulFile = node => ["Missing", "Unknown"].includes(node.state) && node.file?.kind === "Recurring" && isInDoubt(node);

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

const ofNodes = ({ nodes, jobs, datasets, schedules }) => {
  const [byId, jobsById] = [nodes, jobs].map(all => new Map(all.map(one => [one.id, one])));
  const datasetsById = new Map(datasets.map(one => [`datasets/${one.name}`, one]));
  const outputsOf = new Map([...Map.groupBy(nodes.flatMap(node => node.inputs.map(input => [input, node])), ([input]) => input)]
    .map(([input, edges]) => [input, edges.map(([, node]) => node)]));
  // A table that its job has failed to create is listed as that job.
  const wasNeverCreated = node => node.kind === "dataset" && !datasetsById.has(node.id) && jobsById.get(node.jobId)?.status === "Failed";
  const causes = nodes.filter(node => needsAttention(node) && !datasetsById.get(node.id)?.isCopy && !wasNeverCreated(node)
    && isCause(node, node.inputs.map(id => byId.get(id)).filter(Boolean)));
  return [...causes, ...nodes.filter(isDoubtfulFile)].map(node => {
    const own = schedules.filter(one => node.schedules?.includes(one.name));
    const schedule = own.find(one => one.last?.error) ?? own.find(one => one.status !== "Paused") ?? own[0];
    const remedy = remedyOf(node, { job: jobsById.get(node.jobId), dataset: datasetsById.get(node.id), schedule });
    const reason = (node.detail ?? node.warnings?.[0])?.replace(remedy, "").trim();
    return { key: node.id, state: node.state, node, jobId: node.jobId, schedule, reason, remedy, affected: affectedBy(node, outputsOf) };
  });
};

// A schedule may write no table, and its last job may be older than the jobs that the page reads.
const ofSchedules = (schedules, listed) => schedules.flatMap(({ name, status, last, pauseReason }) => {
  const item = { key: `schedules/${name}`, title: name, subtitle: "schedule", href: schedulePage(name), affected: [] };
  if (pauseReason) return { ...item, state: "Paused", reason: pauseReason, remedy: "Submit its spec again, to become its owner." };
  const hasFailed = status !== "Paused" && (last?.status === "Failed" || last?.error);
  const showsFailure = ({ state, node }) => (state === "Failed" && node.schedules?.includes(name))
    || (["Failed", "Degraded"].includes(state) && last.jobId && node.jobId?.startsWith(last.jobId));
  if (!hasFailed || listed.some(showsFailure)) return [];
  return { ...item, state: "Failed", jobId: last.jobId, reason: last.error, remedy: "Correct the cause, and run the schedule now." };
});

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
export const attention = known => {
  const ofData = ofNodes(known), items = [...ofData, ...ofSchedules(known.schedules, ofData)];
  return [...items, ...ofJobs(known.jobs, new Set(items.map(item => item.jobId)))].sort((a, b) =>
      ORDER.indexOf(a.state) - ORDER.indexOf(b.state));
};
