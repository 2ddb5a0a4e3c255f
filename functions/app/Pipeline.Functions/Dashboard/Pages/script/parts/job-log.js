// A job's log, as a timeline of its tasks and as lines.

import { h, s } from "../dom.js";
import { count, duration, plural } from "../format.js";
import { card } from "./common.js";

const ROW = 14, MAX_HEIGHT = 280, MAX_LINES = 200;
const tones = { Running: "busy", Completed: "good", Failed: "bad", Interrupted: "warn" };

// Each task takes the first row of its instance that is free, so the rows show how many ran at once.
const arrange = (entries, end) => {
  const instances = new Map();
  const tasks = entries.filter(entry => entry.status).map(entry => {
    const from = Date.parse(entry.time);
    return { ...entry, from, to: entry.milliseconds === undefined ? Math.max(from, end) : from + entry.milliseconds };
  }).sort((a, b) => a.from - b.from);
  for (const task of tasks) {
    const rows = instances.get(task.instance) ?? instances.set(task.instance, []).get(task.instance);
    // Start times are rounded to milliseconds.
    (rows.find(row => row.at(-1).to <= task.from + 1) ?? rows[rows.push([]) - 1]).push(task);
  }
  return { tasks, rows: [...instances.values()].flat(), instances: instances.size };
};

/** `end` is the time up to which tasks without a known end are drawn. */
export const timeline = (log, end) => {
  const { tasks, rows, instances } = arrange(log.entries, end);
  if (tasks.length === 0) return null;
  const from = tasks[0].from, span = Math.max(1, tasks.reduce((last, task) => Math.max(last, task.to), 0) - from);
  const height = Math.min(ROW, MAX_HEIGHT / rows.length), percent = time => `${(100 * time / span).toFixed(3)}%`;
  const counts = Object.keys(tones).map(status => [status, tasks.filter(task => task.status === status).length]).filter(([, n]) => n > 0);
  const note = `${log.truncated ? "the latest " : ""}${plural(tasks.length, "task")} on ${plural(instances, "instance")}`;
  const rect = (task, row) => s("rect", {
    key: task.id, class: tones[task.status], x: percent(task.from - from), y: row * height, height: height * 0.8,
    width: percent(Math.max(task.to - task.from, span / 500)),
  }, s("title", {}, `${task.task} on ${task.instance}: ${task.status.toLowerCase()}, ${duration(task.to - task.from)}`));
  return card("Timeline", note, h("div", { class: "body timeline" },
    s("svg", { role: "img", "aria-label": `Timeline of ${note}; the log lists them`, width: "100%", height: rows.length * height },
      rows.flatMap((row, index) => row.map(task => rect(task, index)))),
    h("p", { class: "hint axis" }, [0, 0.5, 1].map(share => h("span", {}, share ? duration(share * span) : "0"))),
    h("p", { class: "actions" }, counts.map(([status, n]) =>
      h("span", { class: `pill ${tones[status]}` }, `${count(n)} ${status.toLowerCase()}`)))));
};

const clock = entry => new Date(Date.parse(entry.time) + (entry.milliseconds ?? 0))
  .toLocaleTimeString([], { hour12: false, hour: "2-digit", minute: "2-digit", second: "2-digit", fractionalSecondDigits: 3 });

const outcome = entry => entry.status && entry.status + (entry.milliseconds === undefined ? "" : ` after ${duration(entry.milliseconds)}`);

/** The newest lines, and every older one that is a warning or an error. */
export const logLines = (log, id) => {
  const shown = log.entries.filter((entry, i) => i >= log.entries.length - MAX_LINES || entry.level !== "Information").slice(-2 * MAX_LINES);
  const isPart = log.truncated || shown.length < log.entries.length;
  return h("details", { class: "card", key: "log" },
    h("summary", { class: "body" }, `Log (${isPart ? "latest " : ""}${count(shown.length)})`),
    h("ol", { class: "body log", tabindex: 0, "aria-label": "Log" }, shown.map(entry => h("li", { key: entry.id },
      h("span", { class: "hint mono" }, clock(entry)), " ",
      entry.level !== "Information" && [h("span", { class: `pill ${entry.level === "Warning" ? "warn" : "bad"}` }, entry.level), " "],
      entry.task && [h("code", {}, entry.task), h("span", { class: "hint" }, ` on ${entry.instance} `)],
      [outcome(entry), entry.message].filter(Boolean).join(": ")))),
    isPart && h("p", { class: "body hint" }, "For more: ", h("code", {}, `pipeline logs ${id} --top 100000`)));
};
