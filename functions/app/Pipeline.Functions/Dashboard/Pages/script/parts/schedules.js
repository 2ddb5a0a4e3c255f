// Schedules: when they run, how their runs have ended, and their buttons.

import { call, path } from "../api.js";
import { h } from "../dom.js";
import { duration, moment } from "../format.js";
import { act, card, confirm, message, pill, recordTable, schedulePage, toast } from "./common.js";

/** A schedule with its latest `runs`. */
export const loadSchedule = async (name, top, signal) => {
  const address = `api/schedules/${path(name)}`;
  const [schedule, { runs }] = await Promise.all([call(address, { signal }), call(`${address}/runs`, { signal })]);
  return { ...schedule, runs: runs.slice(0, top) };
};

const scheduleLink = ({ name }) => h("a", { href: schedulePage(name) }, h("b", {}, name));
const runLink = run => run.jobId ? h("a", { href: `#/jobs/${path(run.jobId)}` }, moment(run.time)) : moment(run.time);
export const nextRun = schedule => schedule.status === "Paused" ? pill("Paused") : moment(schedule.next);

/** Run now, Pause or Resume, and Delete. `changed` and `deleted` are called afterwards. */
export const scheduleButtons = ({ name, status }, { className, changed, deleted = changed }) => {
  const address = `api/schedules/${path(name)}`;
  const button = (text, work) =>
    h("button", { type: "button", class: className, key: text, "aria-label": `${text} ${name}`, onclick: act(work) }, text);
  const post = async action => {
    await call(`${address}/${action}`, { method: "POST" });
    await changed();
  };
  return [
    button("Run now", async () => { await post("run"); toast("Job submitted."); }),
    status === "Paused" ? button("Resume", () => post("resume")) : button("Pause", () => post("pause")),
    button("Delete", async () => {
      if (!await confirm(`Delete the schedule ${name}?`, "Its jobs and their results are retained.", "Delete")) return;
      await call(address, { method: "DELETE" });
      await deleted();
    }),
  ];
};

export const runsTable = ({ name, runs }) => runs.length === 0 ? h("p", { class: "body hint" }, "No runs yet.")
  : recordTable(`Runs of ${name}`, [{ text: "Run" }, { text: "Outcome" }, { text: "Duration", num: true }],
    runs.map(run => h("tr", { key: run.jobId ?? run.time },
      h("td", { class: "keep" }, runLink(run)),
      h("td", { class: "rest" }, run.status && pill(run.status), message(run.error ?? run.summary)),
      h("td", { class: "num keep" }, duration(run.milliseconds)))));

/** A schedule on the page of a table that it writes. */
export const scheduleCard = schedule => card("Schedule", scheduleLink(schedule),
  h("div", { class: "body" }, h("p", {}, h("code", {}, schedule.schedule), ` ${schedule.timeZone} · next run: `, nextRun(schedule)),
    message(schedule.pauseReason)),
  runsTable(schedule));

const row = (schedule, changed) => {
  const { last } = schedule;
  return h("tr", { key: schedule.name },
    h("td", { class: "name" }, scheduleLink(schedule), message(schedule.owner ? `${schedule.kind} by ${schedule.owner}` : schedule.kind)),
    h("td", { class: "value" }, h("code", {}, schedule.schedule), message(schedule.timeZone)),
    h("td", { class: "value" }, nextRun(schedule), message(schedule.pauseReason)),
    h("td", {}, last ? [runLink(last), " ", last.status && pill(last.status), message(last.error, "clamped")] : "–"),
    h("td", {}, h("div", { class: "buttons" }, scheduleButtons(schedule, { className: "quiet", changed }))));
};

const columns = ["Name", "Schedule", "Next run", "Last run", ""].map(text => ({ text }));
const hasFailed = schedule => Boolean(schedule.last?.error);

/** All schedules, those that have failed first; nothing if there are none. */
export const schedules = (all, refresh) => all.length > 0 && h("div", { key: "schedules", css: { "margin-bottom": "var(--s4)" } },
  card("Schedules", null,
    recordTable("Schedules", columns, all.toSorted((a, b) => hasFailed(b) - hasFailed(a)).map(one => row(one, refresh)), "sticky tall")));
