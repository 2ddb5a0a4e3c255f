// Trainings: curves of several runs together, and the models that they made.

import { call, path } from "../api.js";
import { h, morph } from "../dom.js";
import { ago, count, duration, measure, plural } from "../format.js";
import { colour } from "../parts/chart.js";
import { bar, card, empty, fault, hasEnded, head, pill, table } from "../parts/common.js";
import { curves } from "../parts/curves.js";
import { metricName, metricValue } from "../parts/model-quality.js";
import { elapsed, share, standing, tone } from "./jobs.js";

const RUNS = 50, FIRST = 3;

export default (root, context, { query }) => {
  let jobs = null, models = null, failure = null, chosen = query.get("runs")?.split(",") ?? null;
  const histories = new Map(), targets = new Map();
  const ask = where => call(where, { signal: context.signal });

  const toggle = id => {
    chosen = chosen.includes(id) ? chosen.filter(other => other !== id) : [...chosen, id];
    history.replaceState(null, "", `#/training${chosen.length ? `?runs=${chosen.join(",")}` : ""}`);
    draw();
    turn();
  };

  const runs = () => jobs.filter(job => chosen.includes(job.id) && histories.has(job.id))
    .map((job, _, all) => ({
      name: all.filter(other => other.name === job.name).length > 1 ? `${job.name} ${job.id.slice(-4)}` : job.name,
      epochs: histories.get(job.id).epochs, target: targets.get(job.id),
      colour: colour(jobs.filter(other => chosen.includes(other.id)).indexOf(job)),
    }));

  // Losses and metrics can be compared only for the same label and the same kind of loss.
  const targetOf = async job => {
    const spec = await ask(`api/jobs/${path(job.id)}/spec`).catch(error => { if (!error.status) throw error; });
    const label = spec?.data?.label, loss = spec?.loss?.type ?? spec?.loss;
    return label ? `Label: ${label.column ?? label}${loss ? ` (${loss})` : ""}` : `Run ${job.id}`;
  };
  const charts = () => [...Map.groupBy(runs(), run => run.target)].map(([target, alike]) =>
    h("section", { class: "stack", key: target, "aria-label": target }, h("h2", {}, target), curves(alike)));

  const firstMetric = metrics => Object.entries(metrics).slice(0, 1)
    .map(([name, value]) => `${metricName(name)} ${metricValue(name, value)}`);

  const modelRow = ({ name, promoted, versions }) => {
    const used = versions.find(one => one.version === promoted) ?? versions[0];
    return h("tr", { key: name },
      h("td", {}, h("a", { href: `#/training/${path(name)}` }, h("b", {}, name))), h("td", {}, used.label ?? "imported"),
      h("td", { class: "num" }, count(versions.length)), h("td", { class: "keep" }, promoted ? `version ${promoted}` : "latest"),
      h("td", { class: "num keep" }, firstMetric(used.metrics)), h("td", { class: "keep" }, ago(used.createdAt)));
  };

  const row = job => {
    const at = chosen.filter(id => jobs.some(other => other.id === id)).length ? jobs.filter(other => chosen.includes(other.id)).indexOf(job) : -1;
    const kept = models?.flatMap(model => model.versions).find(version => version.jobId === job.id);
    const last = kept ?? histories.get(job.id)?.epochs.at(-1);
    return h("tr", { key: job.id },
      h("td", {}, h("label", { class: "check" }, h("input", { type: "checkbox", checked: chosen.includes(job.id), onchange: () => toggle(job.id), "aria-label": `Show the curves of ${job.name} ${job.id}` }), h("span", { class: "dot", "aria-hidden": "true", css: { background: at >= 0 ? colour(at) : "transparent" } }))),
      h("td", {}, h("a", { href: `#/jobs/${path(job.id)}` }, h("b", {}, job.name)), h("span", { class: "small mono" }, job.id)),
      h("td", {}, pill(job.status)),
      h("td", {}, hasEnded(job.status) ? standing(job) : [h("span", { class: "small" }, job.progress?.note ?? standing(job)), bar(share(job), tone(job), `Progress of ${job.name}`)]),
      h("td", { class: "num" }, last ? measure(last.loss) : "–"),
      h("td", { class: "num" }, last ? firstMetric(last.metrics) : "–"),
      h("td", { class: "num" }, duration(elapsed(job))));
  };

  const draw = () => morph(root, [
    head("Training", jobs ? `${plural(jobs.length, "run")}, ${plural(models?.length ?? 0, "model")}` : "Loading",
      h("a", { class: "button primary", href: "#/training/+" }, "New training job"),
      h("a", { class: "button", href: "#/training/+score" }, "Score a dataset")),
    failure && fault(failure),
    jobs?.length === 0 && h("div", { class: "card" },
      empty("training", "No training jobs yet",
      "A training job trains a network on a dataset, with as many workers as you like. This one recognises handwritten digits:",
      h("p", {}, h("code", {}, "dotnet run --project functions/Pipeline.Embedded -- run samples/digits/digits.json")))),
    h("div", { class: "stack", key: "lists" },
      models?.length > 0 && card("Models", null, table("Models",
        [{ text: "Model" }, { text: "Label" }, { text: "Versions", num: true }, { text: "In use" }, { text: "Metric", num: true },
          { text: "Created" }], models.filter(model => model.versions.length > 0).map(modelRow), "tall")),
      jobs?.length > 0 && [
        card("Runs", "select runs to compare their curves",
          table("Runs", [{ text: "Plot" }, { text: "Run" }, { text: "Status" }, { text: "Progress" }, { text: "Loss", num: true },
          { text: "Metric", num: true }, { text: "Duration", num: true }], jobs.map(row), "tall")),
        charts(),
      ]),
  ]);

  const turn = context.every(2000, async () => {
    try {
      const page = await ask(`api/jobs?kind=training&top=${RUNS}`);
      ({ jobs } = page);
      models = await ask("api/models");
      chosen ??= jobs.filter(job => job.status !== "Failed" && job.status !== "Canceled").slice(0, FIRST).map(job => job.id);
      failure = null;
      draw();
      await Promise.all(jobs.filter(job => chosen.includes(job.id) && !histories.get(job.id)?.isWhole).map(async job => {
        if (!targets.has(job.id)) targets.set(job.id, await targetOf(job));
        histories.set(job.id, { ...await ask(`api/jobs/${path(job.id)}/epochs`), isWhole: hasEnded(job.status) });
      }));
    } catch (error) {
      if (error.name === "AbortError") throw error;
      failure = error.status ? error : null;
    }
    draw();
  });
  draw();
};
