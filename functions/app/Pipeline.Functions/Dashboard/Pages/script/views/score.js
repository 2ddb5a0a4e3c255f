// Adds a model's predictions to the rows of a dataset, and writes them as another.

import { call } from "../api.js";
import { h } from "../dom.js";
import { pickableDatasets } from "../parts/catalog.js";
import { empty } from "../parts/common.js";
import { jobForm, noData, slug, submitStep } from "../parts/job-form.js";
import { quoted } from "../parts/sql.js";

export default async (root, context, { query }) => {
  const values = { model: query.get("model") ?? "", dataset: "", output: "predictions", replaces: false };
  const options = list => list.map(({ name }) => [name, name]);
  const loadDatasets = () => pickableDatasets(context.signal).then(options);
  let [models, datasets] = await Promise.all([call("api/models", { signal: context.signal }).then(options), loadDatasets()]);
  if (!models.some(([name]) => name === values.model)) values.model = models[0]?.[0] ?? "";

  const form = jobForm(root, context, {
    title: "Score a dataset", sub: "Each row gets the model's prediction in a new column.", action: "Score", values,
    instead: () => models.length === 0
      ? h("div", { class: "card" }, empty("training", "No models yet", h("p", {}, h("a", { href: "#/training/+" }, "Train one"))))
      : datasets.length === 0 && noData(context, async () => { datasets = await loadDatasets(); form.changed(); }),
    fields: ({ choice, text, flag }) => [
      choice("model", "Model", models), choice("dataset", "Dataset", [["", "Choose the rows to score"], ...datasets]),
      text("output", "Output dataset"), flag("replaces", "Replace it if it exists"),
    ],
    steps: () => {
      const { model, dataset, replaces } = values, output = values.output.trim();
      return !dataset || !output ? null : [submitStep({
        kind: "batch", name: `score-${slug(output)}`, query: `select * from ${quoted(dataset)}`, score: { model },
        output: { dataset: output, mode: replaces ? "replace" : "fail" },
      })];
    },
  });
};
