// Tasks with the cluster members that run them, or ran them.

import { path } from "../api.js";
import { h } from "../dom.js";
import { ago, duration, moment } from "../format.js";
import { pill, table } from "./common.js";

const row = (task, withJob) => h("tr", { key: `${task.member} ${task.number} ${task.startedAt}` },
  h("td", {}, h("code", {}, `${task.activity} #${task.number}`)),
  withJob && h("td", {}, task.job && h("a", { href: `#/jobs/${path(task.job)}` }, task.job)),
  h("td", {}, task.member),
  h("td", {}, pill(task.status)),
  h("td", { title: moment(task.startedAt) }, ago(task.startedAt)),
  h("td", { class: "num" }, duration(task.milliseconds ?? Math.max(0, Date.now() - Date.parse(task.startedAt)))));

export const memberTasks = (label, tasks, withJob = false) => table(label,
  [{ text: "Task" }, withJob && { text: "Job" }, { text: "Member" }, { text: "Status" }, { text: "Started" }, { text: "Duration", num: true }]
    .filter(Boolean),
  tasks.map(task => row(task, withJob)));
