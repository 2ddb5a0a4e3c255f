// Subscriptions: what starts them, and how their last jobs have ended.

import { call, path } from "../api.js";
import { h } from "../dom.js";
import { moment } from "../format.js";
import { card, hasEnded, message, pill, recordTable } from "./common.js";

const COLUMNS = ["Name", "Runs after a change of", "Last run"].map(text => ({ text }));

// A job may have expired, or be another user's.
const findJob = (id, signal) => call(`api/jobs/${path(id)}`, { signal }).catch(error => error.status ? null : Promise.reject(error));

/** All subscriptions, each with its last `job`. Those of `known` that have ended are not read again. */
export const loadSubscriptions = async (known, signal) => {
  const ended = new Map(known.filter(one => hasEnded(one.job?.status)).map(one => [one.lastJobId, one.job]));
  const withJob = async one => ({ ...one, job: one.lastJobId && (ended.get(one.lastJobId) ?? await findJob(one.lastJobId, signal)) });
  return Promise.all((await call("api/subscriptions", { signal })).subscriptions.map(withJob));
};

const statusOf = ({ pauseReason, error, job }) => {
  if (pauseReason) return "Paused";
  return error ? "Failed" : job?.status;
};

const lastRun = ({ job, lastTime }) => job ? h("a", { href: `#/jobs/${path(job.id)}` }, moment(lastTime)) : moment(lastTime);

const row = one => h("tr", { key: one.name },
  h("td", { class: "name" }, h("b", {}, one.name), message(one.owner ? `${one.kind} by ${one.owner}` : one.kind)),
  h("td", { class: "value" }, one.datasets.map((name, i) => [i > 0 && ", ", h("a", { href: `#/datasets/${path(name)}` }, name)])),
  h("td", {}, lastRun(one), " ", statusOf(one) && pill(statusOf(one)), message(one.error ?? one.job?.error?.message, "clamped")));

const hasFailed = one => statusOf(one) === "Failed";

/** Those that have failed come first; nothing if there are none. */
export const subscriptionsCard = all => all.length > 0 && h("div", { key: "subscriptions", css: { "margin-bottom": "var(--s4)" } },
  card("Subscriptions", null,
    recordTable("Subscriptions", COLUMNS, all.toSorted((a, b) => hasFailed(b) - hasFailed(a)).map(row), "sticky tall")));
