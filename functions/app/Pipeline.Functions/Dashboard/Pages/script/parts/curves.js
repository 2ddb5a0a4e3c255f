// How a training gets better: loss, metrics, and what it takes for what.

import { call, path } from "../api.js";
import { h } from "../dom.js";
import { count } from "../format.js";
import { lines } from "./chart.js";
import { card } from "./common.js";
import { metricsTable, warningBox } from "./model-quality.js";
import { loadMistakes, mistakesCard } from "./photos.js";

/** The confusion matrix as a table: rows are what it is, columns what the network says. */
export const matrix = ({ classes, counts }) => {
  const totals = counts.map(row => Math.max(1, row.reduce((sum, n) => sum + n, 0)));
  return h("div", { class: "scroll", tabindex: 0, role: "region", "aria-label": "Confusion matrix" }, h("table", { class: "matrix" },
    h("caption", { class: "visually-hidden" }, "Rows: actual class. Columns: predicted class."),
    h("thead", {}, h("tr", {}, h("td", {}), classes.map(name => h("th", { scope: "col" }, name)))),
    h("tbody", {}, counts.map((row, i) => h("tr", {}, h("th", { scope: "row" }, classes[i]), row.map((n, j) => {
      // Mistakes are rare: a root makes them visible beside what is right.
      const share = Math.sqrt(n / totals[i]);
      return h("td", { title: `${classes[i]} predicted as ${classes[j]}: ${n}`, css: { background: n === 0 ? "transparent" : `color-mix(in srgb, var(${i === j ? "--c1" : "--c2"}) ${Math.round(8 + share * 34)}%, var(--surface))` } }, n || h("span", { class: "hint" }, "·"));
    }))))));
};

/** Charts of runs with the same label: [{ name, epochs, colour }]. One of the losses, one a metric. */
export const curves = (runs, step = "epoch") => {
  const metrics = [...new Set(runs.flatMap(run => Object.keys(run.epochs[0]?.metrics ?? {})))].slice(0, 3);
  const alone = runs.length === 1;
  const series = pick =>
    runs.map(run => ({ name: run.name, colour: run.colour, points: run.epochs.map(epoch => [epoch.epoch, pick(epoch)]) }));
  const losses = alone
    ? [{ name: "training", points: runs[0].epochs.map(epoch => [epoch.epoch, epoch.trainLoss]) }, { name: "validation", points: runs[0].epochs.map(epoch => [epoch.epoch, epoch.loss]) }]
    : series(epoch => epoch.loss);
  const options = { x: step, whole: true, height: 220, legend: true, none: "The first epoch has not finished yet." };
  return h("div", { class: "columns" },
    h("div", { class: metrics.length ? "half" : null }, card(alone ? "Loss" : "Validation loss", null, h("div", { class: "body" }, lines(losses, { ...options, label: "Loss by epoch", zero: true })))),
    metrics.map((metric, i) => h("div", { class: "half", key: metric }, card(metric, "validation", h("div", { class: "body" }, lines(series(epoch => epoch.metrics[metric]), { ...options, label: `${metric} by epoch` })))))
  );
};

const keptModel = ({ model, version, epochs, kept, baseline, warnings, confusion }, step) => h("div", { class: "stack", key: "model" },
  warningBox(warnings),
  h("div", { class: "columns" },
    h("div", { class: "half" },
      card(`Model ${model}/${version}`, `kept from ${step} ${count(kept.epoch)} of ${count(epochs.at(-1)?.epoch)}`,
        metricsTable("Metrics of the model", kept.metrics, baseline),
        h("div", { class: "body" },
          h("a", { class: "button primary", href: `#/training/${path(model)}?version=${version}` }, `Try ${model} ${version}`)))),
    confusion && h("div", { class: confusion.classes.length <= 4 ? "half" : null },
      card("Confusion matrix", "rows: actual class · columns: predicted class", h("div", { class: "body" }, matrix(confusion))))));

/** The panel of a training in the view of its job. */
export default (id, context, draw) => {
  let found = null, mistakes = null;
  return {
    async refresh(job) {
      if (job.output?.artifacts?.some(file => file.endsWith("/misread.json"))) mistakes ??= await loadMistakes(id, context.signal);
      if (found?.model) return;
      found = await call(`api/jobs/${path(id)}/epochs`, { signal: context.signal });
      draw();
    },
    nodes(job) {
      if (!found) return null;
      const step = { trees: "round", linear: "step" }[found.algorithm] ?? "epoch";
      return [found.kept && keptModel(found, step), curves([{ name: job.name, epochs: found.epochs }], step), mistakesCard(mistakes)];
    },
  };
};
