// How good a model is, which features it relies on, and how scored rows differ from its training rows.

import { path } from "../api.js";
import { h } from "../dom.js";
import { ago, count, measure, percent } from "../format.js";
import { bar, card, table } from "./common.js";

const MAX_FEATURES = 15;

export const metricName = name => name === "f1" ? "f1 (macro)" : name;

export const metricValue = (name, value) => value !== undefined && /accuracy$|^top-/.test(name) ? percent(value) : measure(value);

export const metricsTable = (label, metrics, baseline) => table(label,
  [{ text: "Metric" }, { text: "Model", num: true }, { text: "Baseline", num: true, title: "Always the majority class, or the mean" }],
  Object.entries(metrics).map(([name, value]) => h("tr", { key: name }, h("td", {}, metricName(name)),
    h("td", { class: "num" }, h("b", {}, metricValue(name, value))),
    h("td", { class: "num keep" }, metricValue(name, baseline?.[name])))));

export const warningBox = warnings => warnings?.length > 0
  && h("div", { class: "fault warn", role: "status" }, warnings.map(warning => h("p", {}, warning)));

/** Bars for an object of values by feature, the greatest `size` first. */
export const featureBars = (label, values, format, size = value => value) => {
  const sorted = Object.entries(values).sort((a, b) => size(b[1]) - size(a[1])).slice(0, MAX_FEATURES);
  const largest = Math.max(Number.MIN_VALUE, ...sorted.map(([, value]) => size(value)));
  return h("ol", { class: "slow features", "aria-label": label }, sorted.map(([name, value]) =>
    h("li", { key: name }, h("span", {}, name), h("b", {}, format(value)), bar(size(value) / largest, "", `${label}: ${name}`))));
};

export const importanceCard = ({ importance, importanceMetric }) => {
  const hidden = Object.keys(importance).length - MAX_FEATURES;
  return card("Feature importance", `${importanceMetric} lost if shuffled`, h("div", { class: "body stack" },
    featureBars("Importance", importance, value => value.toFixed(4)),
    hidden > 0 && h("p", { class: "hint" }, `The model card has ${count(hidden)} more.`)));
};

export const otherRowsCard = ({ scores, evaluations }) => (scores || evaluations) && card("On other rows", null, table("On other rows",
  [{ text: "Rows" }, { text: "Metrics" }],
  [
    (scores ?? []).map(({ rows, metric, value, spread }) => h("tr", { key: rows }, h("td", {}, rows),
      h("td", {}, `${metric} ${metricValue(metric, value)} ± ${metricValue(metric, spread)}`))),
    (evaluations ?? []).map(({ jobId, at, dataset, rows, metrics }) => h("tr", { key: jobId },
      h("td", {}, h("a", { href: `#/jobs/${path(jobId)}` }, `${count(rows)} rows of ${dataset}`), h("span", { class: "small" }, ago(at))),
      h("td", {}, Object.entries(metrics).map(([name, value]) => `${metricName(name)} ${metricValue(name, value)}`).join(" · ")))),
  ].flat()));

export const driftCard = drift => drift?.length > 0 && card("Drift", "scored rows against training rows", table("Drift",
  [{ text: "Column" }, { text: "Values" }, ...["Share", "In training", "Rows"].map(text => ({ text, num: true }))],
  drift.map(entry => h("tr", {}, h("td", {}, entry.column),
    h("td", {}, h("span", { class: entry.warning ? "pill warn" : "tag" }, entry.kind)),
    [percent(entry.share), percent(entry.trainingShare), count(entry.rows)].map(value => h("td", { class: "num keep" }, value))))));
