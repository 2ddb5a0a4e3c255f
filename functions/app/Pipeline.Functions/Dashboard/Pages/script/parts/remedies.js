// What to do about a node of the lineage that needs attention.

import { moment } from "../format.js";

const FILE_REMEDIES = {
  Missing: "Run its job again, unless the file was meant to be taken away.",
  Modified: "If the file has edits, save them under another name, as the next export replaces the file. Then run its job again.",
  Unreachable: "Ask an operator to check the file's connection.",
};

/** Whether a node is an exported file that is gone, has changed or cannot be checked. */
export const isInDoubt = node => Boolean(node.file) && node.file.status in FILE_REMEDIES;

const staleRemedy = (node, schedule) => {
  if (schedule?.status === "Paused") return `Resume its schedule ${schedule.name}, which is paused.`;
  if (schedule?.next) return `Wait for its schedule ${schedule.name}, which runs next on ${moment(schedule.next)}, or run that now.`;
  if (node.file?.kind === "Manual") return "Run its job again, which replaces the file.";
  if (node.kind === "materialized view") return "Refresh the view, or give it a schedule.";
  if (node.kind === "view") return "Edit the view, or bring back what it reads.";
  return node.kind === "model"
      ? "Train the model again, if the new rows matter." : "Run its job again, or deliver the data that it waits for.";
};

const degradedRemedy = node => node.kind === "materialized view" ? "Correct the rows that the view reads, and refresh the view."
  : "Open the table, whose page has the files and checks in question.";

const failedRemedy = (node, job, schedule) => {
  if (job?.status === "Failed" && job.error?.advice) return job.error.advice;
  if (node.kind === "stream") return "The stream's page has its alarms and dead letters.";
  return schedule ? `Correct the cause, and run its schedule ${schedule.name} now.` : "Correct the cause, and run its job again.";
};

/** `job`, `dataset` and `schedule` are the node's, as far as it has any. */
export const remedyOf = (node, { job, dataset, schedule }) => {
  if (node.state === "Failed") return failedRemedy(node, job, schedule);
  if (node.state === "Paused") return "Resume the stream when its events should be processed again.";
  if (node.state === "Degraded") return dataset?.unloaded?.[0]?.remedy ?? degradedRemedy(node);
  const remedy = isInDoubt(node) ? FILE_REMEDIES[node.file.status] : staleRemedy(node, schedule);
  return node.file?.kind === "Manual" ? `${remedy} To keep the file as it is, delete its job.` : remedy;
};
