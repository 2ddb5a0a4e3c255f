// Jobs that run by themselves: when, what came of the last time, and what can be done about it.

import { call, path } from "../api.js";
import { h } from "../dom.js";
import { moment } from "../format.js";
import { act, card, confirm, pill, table, toast } from "./common.js";

const last = run => !run ? "–" : [
  run.jobId ? h("a", { href: `#/jobs/${path(run.jobId)}` }, moment(run.time)) : moment(run.time), " ",
  run.status && pill(run.status), run.error && h("div", { class: "small" }, run.error)];

/** @param refresh Shows what has become of the schedules. */
const row = (schedule, refresh) => {
  const at = `api/schedules/${path(schedule.name)}`;
  const button = (text, work) => h("button", { type: "button", class: "quiet", key: text, "aria-label": `${text} ${schedule.name}`, onclick: act(async () => { await work(); await refresh(); }) }, text);
  const paused = schedule.status === "Paused";
  return h("tr", { key: schedule.name },
    h("td", {}, h("b", {}, schedule.name), " ", h("span", { class: "tag" }, schedule.kind),
      schedule.owner && h("div", { class: "small" }, `by ${schedule.owner}`)),
    h("td", {}, h("code", {}, schedule.schedule), " ", schedule.timeZone),
    h("td", {}, paused ? pill("Paused") : moment(schedule.next),
      schedule.pauseReason && h("div", { class: "small" }, schedule.pauseReason)),
    h("td", {}, last(schedule.last)),
    h("td", { class: "keep" },
      button("Run now", async () => { await call(`${at}/run`, { method: "POST" }); toast("Job submitted."); }), " ",
      paused ? button("Resume", () => call(`${at}/resume`, { method: "POST" })) : button("Pause", () => call(`${at}/pause`, { method: "POST" })), " ",
      button("Delete", async () => { if (await confirm(`Delete the schedule ${schedule.name}?`, "Its jobs and their results are retained.",
        "Delete")) await call(at, { method: "DELETE" }); })));
};

/** All schedules; nothing where there are none. */
export const schedules = (all, refresh) => all.length > 0 && h("div", { key: "schedules", css: { "margin-bottom": "var(--s4)" } }, card("Schedules", null,
  table("Schedules", [{ text: "Name" }, { text: "Schedule" }, { text: "Next run" }, { text: "Last run" }, { text: "" }],
    all.map(schedule => row(schedule, refresh)))));
