// Trains a model on a dataset: one column is the label, and the others are features.

import { call, path } from "../api.js";
import { h } from "../dom.js";
import { pickableDatasets } from "../parts/catalog.js";
import { toast } from "../parts/common.js";
import { jobForm, noData, shellWord, slug, submitStep } from "../parts/job-form.js";

const models = [
  ["best", "Best of trees, linear and network"], ["trees", "Gradient-boosted trees"], ["linear", "Linear model"], ["mlp", "Neural network"],
];

const holdOuts = [["", "Random rows"], ["time", "The latest rows"], ["group", "Whole groups, such as customers"]];

export default async (root, context, { query }) => {
  const values = { dataset: query.get("dataset") ?? "", label: "", model: "best", name: "", holdOut: "", by: "" };
  const excluded = new Set();
  let datasets = [], columns = [], form = null;

  const loadColumns = async () => {
    const { dataset } = values;
    [columns, values.label, values.by, values.name] = [[], "", "", slug(dataset)];
    excluded.clear();
    const found = dataset ? (await call(`api/datasets/${path(dataset)}`, { signal: context.signal })).columns : [];
    if (dataset === values.dataset) columns = found;
    form?.changed();
  };
  const load = async () => {
    datasets = (await pickableDatasets(context.signal, values.dataset)).map(one => one.name);
    if (!datasets.includes(values.dataset)) values.dataset = datasets[0] ?? "";
    await loadColumns();
  };
  await load();

  const feature = ({ name }) => h("label", { class: "check", key: name },
    h("input", { type: "checkbox", checked: !excluded.has(name), onchange: () => {
      if (!excluded.delete(name)) excluded.add(name);
      form.changed();
    } }), name);

  form = jobForm(root, context, {
    title: "New training job", sub: "The model learns to predict one column from the others.", action: "Train", values,
    instead: () => datasets.length === 0 && noData(context, load),
    fields: ({ choice, text }) => [
      choice("dataset", "Dataset", datasets.map(name => [name, name]), () => loadColumns().catch(error => toast(error.message, true))),
      choice("label", "Label", [["", "Choose the column to predict"], ...columns.map(({ name, type }) => [name, `${name} (${type})`])]),
      h("fieldset", { key: "features" }, h("legend", {}, "Features"),
        h("div", { class: "actions" }, columns.filter(({ name }) => name !== values.label).map(feature))),
      choice("holdOut", "Validate on", holdOuts),
      values.holdOut !== "" && choice("by", `Column of the ${values.holdOut}`,
        [["", "Choose a column"], ...columns.map(({ name, type }) => [name, `${name} (${type})`])]),
      choice("model", "Kind of model", models),
      text("name", "Model name"),
    ],
    steps: () => {
      const { dataset, label, model } = values, name = values.name.trim(), exclude = [...excluded].filter(column => column !== label);
      const { holdOut, by } = values;
      if (!label || !name || (holdOut && !by)) return null;
      const spec = { kind: "training", name, output: name, model, data: { dataset, label, ...exclude.length ? { exclude } : {} } };
      if (holdOut) spec.data.validation = { [holdOut]: by };
      const words = [dataset, "--label", label, "--name", name, "--model", model, ...holdOut ? [`--validation-${holdOut}`, by] : [],
        ...exclude.length ? ["--exclude", exclude.join(",")] : []];
      return [exclude.some(column => column.includes(",")) ? submitStep(spec)
        : { spec, command: `pipeline train ${words.map(shellWord).join(" ")}` }];
    },
  });
};
