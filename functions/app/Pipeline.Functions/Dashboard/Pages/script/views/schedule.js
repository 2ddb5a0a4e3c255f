// The page of a schedule: its times, its runs and its spec.

import { path } from "../api.js";
import { h, morph } from "../dom.js";
import { count } from "../format.js";
import { card, empty, fault, head } from "../parts/common.js";
import { json } from "../parts/json.js";
import { loadSchedule, nextRun, runsTable, scheduleButtons } from "../parts/schedules.js";

const MAX_RUNS = 50;

const settings = schedule => h("dl", { class: "body settings" }, Object.entries({
  Table: schedule.table && h("a", { href: `#/datasets/${path(schedule.table)}` }, schedule.table),
  Schedule: h("code", {}, schedule.schedule),
  "Time zone": schedule.timeZone,
  "Next run": nextRun(schedule),
  "Skipped runs": count(schedule.skipped),
}).map(([name, value]) => value && [h("dt", {}, name), h("dd", {}, value)]));

const editAddress = ({ name, table }) => table ? `#/jobs/+times?table=${path(table)}` : `#/jobs/new?schedule=${path(name)}`;

export default (root, context, { rest: [, name] }) => {
  if (!name) return location.replace("#/jobs");
  let schedule = null, failure = null;
  context.title(name);

  const page = () => [
    head(name, `Schedule of ${schedule.kind} jobs${schedule.owner ? `, which run as ${schedule.owner}` : ""}`,
      h("a", { class: "button", href: editAddress(schedule) }, "Edit"),
      scheduleButtons(schedule, { changed: () => refresh(), deleted: () => location.hash = "#/jobs" })),
    h("div", { class: "stack", key: "schedule" },
      [schedule.pauseReason, schedule.warning].map(text => text && h("p", { class: "fault warn" }, text)),
      h("section", { class: "card", "aria-label": "Times" }, settings(schedule)),
      card("Runs", schedule.runs.length >= MAX_RUNS && `the last ${MAX_RUNS}`, runsTable(schedule)),
      schedule.spec && card("Spec", null, json(schedule.spec))),
  ];

  const draw = () => morph(root, [
    h("p", { class: "crumb" }, h("a", { href: "#/jobs" }, "Jobs")),
    schedule ? page() : head(name, !failure && "Loading"),
    failure && (failure.status === 404 ? h("div", { class: "card" }, empty("jobs", "Schedule not found")) : fault(failure)),
  ]);

  const refresh = context.every(5000, async () => {
    try {
      schedule = await loadSchedule(name, MAX_RUNS, context.signal);
      failure = null;
    } catch (error) {
      if (!error.status) throw error;
      schedule = null;
      failure = error;
    }
    draw();
  });
  draw();
};
