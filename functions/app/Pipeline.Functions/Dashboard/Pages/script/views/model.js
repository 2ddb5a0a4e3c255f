// One model: try it, its versions, what it is made of.

import { call, path } from "../api.js";
import { h, morph } from "../dom.js";
import { ago, count, measure, percent } from "../format.js";
import { act, bar, card, empty, fault, head, table, toast } from "../parts/common.js";
import { featureBars, importanceCard, metricName, metricValue, metricsTable, otherRowsCard, warningBox } from "../parts/model-quality.js";
import { pad } from "../parts/pad.js";
import { loadMistakes, mistakesCard, photoDrop } from "../parts/photos.js";

// With more categories, a field suggests them as one types.
const MAX_CHOICES = 50;

// Strokes on a black square are like the inputs of a network for small grey images, and of no other.
const takesDrawings = ({ width, height, channels }) => channels === 1 && Math.max(width, height) <= 64;

export default async (root, context, { id, query }) => {
  const address = `api/models/${path(id)}`;
  const known = { model: null, document: null, answer: null, drift: null, failure: null, refused: null, photo: null, mistakes: null };
  const ask = (where, options = {}) => call(where, { ...options, signal: context.signal });
  let place = null, turn = 0;

  const predict = async row => {
    const mine = ++turn;
    try {
      const { version, profile } = known.document;
      const answer = await ask(`${address}/predict?version=${version}&explain=${profile ? 1 : 0}`, { method: "POST", json: row });
      if (mine === turn) Object.assign(known, { answer: answer.predictions[0], drift: answer.drift, refused: null });
    } catch (error) {
      if (error.name === "AbortError") return;
      [known.answer, known.refused] = [null, error];
    }
    draw();
  };

  const base64 = bytes => btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join(""));

  const verdict = () => {
    const { answer } = known;
    if (known.refused) return fault(known.refused);
    if (!answer) return h("p", { class: "hint" },
        known.document.data.image ? "The prediction appears here." : "Fill in a row and request a prediction.");
    if (answer.label === undefined) return h("p", {}, h("span", { class: "verdict" }, measure(answer.value)));
    const likely = Object.entries(answer.probabilities ?? {}).sort((a, b) => b[1] - a[1]).slice(0, 10);
    return h("div", { class: "stack" }, h("p", { id: "verdict" }, h("span", { class: "verdict" }, answer.label), " ",
      answer.probability === undefined ? null : h("span", { class: "hint" }, `${percent(answer.probability)} probability`)),
      h("ol", { class: "guess" }, likely.map(([name, probability]) => h("li", { key: name }, h("b", {}, name), bar(probability, "", `Probability of ${name}`), h("span", { class: "hint" }, percent(probability))))));
  };

  const explanation = () => {
    const effects = known.answer?.explanation ?? {};
    const signed = effect => `${effect > 0 ? "+" : ""}${measure(Number(effect.toPrecision(3)))}`;
    return Object.keys(effects).length > 0 && [
      h("p", { class: "hint" }, `What moved this ${known.answer.label === undefined ? "value" : "probability"} most:`),
      featureBars("Effect", effects, signed, Math.abs),
    ];
  };

  // One unknown category is no significant drift if the training had some, but here it is probably a typo.
  const inputWarnings = () => (known.drift ?? []).filter(entry => entry.warning || entry.kind === "unseen")
    .map(entry => entry.warning ?? `The model does not know this category of '${entry.column}'.`);

  const field = ({ name, type }, index) => {
    const feature = known.document.data.features.find(one => one.column.toLowerCase() === name.toLowerCase());
    const categories = feature?.categories ?? [], fieldId = `column-${index}`;
    const options = categories.map(value => h("option", { value }, value));
    const placeholder = feature?.min === undefined ? null : `${measure(feature.min)} to ${measure(feature.max)}`;
    const control = categories.length > 0 && categories.length <= MAX_CHOICES
      ? h("select", { id: fieldId, name }, h("option", { value: "" }, "(missing)"), options)
      : [h("input", { id: fieldId, name, placeholder, autocomplete: "off", list: options.length > 0 && `${fieldId}-values` }),
        h("datalist", { id: `${fieldId}-values` }, options)];
    return h("div", { class: "field", keep: true, key: `${known.document.version}/${name}` },
      h("label", { for: fieldId }, `${name} (${type})`), control);
  };

  const drawingPlace = image => {
    place ??= pad(image, bytes => { known.photo = null; predict({ [image.column]: base64(bytes) }); });
    const clear = () => { place.clear(); [known.answer, known.refused] = [null, null]; draw(); };
    return [h("div", { keep: true, key: "pad" }, place.canvas.isConnected ? null : place.canvas),
      h("div", { class: "actions" }, h("button", { type: "button", onclick: clear }, "Clear"),
        h("span", { class: "hint" }, `Draw here: ${image.width} × ${image.height} pixels`))];
  };

  const photoPlace = image => photoDrop(known.photo, photo => {
    Object.assign(known, { photo, answer: null, refused: null });
    draw();
    predict({ [image.column]: photo.base64 });
  }, error => { known.refused = error; draw(); });

  const tryImage = image => h("div", { class: "columns" },
    h("div", { class: "half stack" }, takesDrawings(image) && drawingPlace(image), photoPlace(image)),
    h("div", { class: "half", "aria-live": "polite" }, verdict()));

  const tryIt = () => {
    const { columns } = known.document;
    return h("form", { class: "columns", onsubmit: event => {
      event.preventDefault();
      predict(Object.fromEntries([...new FormData(event.target)].map(([name, value]) => [name, value === "" ? null : value])));
    } },
    h("div", { class: "half stack" }, columns.map(field), h("div", {}, h("button", { type: "submit", class: "primary" }, "Predict"))),
    h("div", { class: "half", "aria-live": "polite" },
      h("div", { class: "stack" }, verdict(), known.answer && warningBox(inputWarnings()), explanation())));
  };

  const promote = version => act(async () => {
    known.model = await ask(`${address}/${version}/promote`, { method: "POST" });
    toast(`Version ${version} promoted.`);
    await load();
  });

  const inUse = () => known.model.promoted ?? known.model.versions[0].version;

  const versionRow = version => {
    const [metric, value] = Object.entries(version.metrics)[0] ?? [];
    const number = version.version, title = `version ${number}`;
    return h("tr", { key: number },
      h("td", { class: "keep" },
        number === known.document.version ? h("b", {}, title) : h("a", { href: `#/training/${path(id)}?version=${number}` }, title),
        h("span", { class: "small" }, number === inUse() && "in use · ", ago(version.createdAt))),
      h("td", {}, version.label ?? "imported"),
      h("td", {}, version.settings?.algorithm ?? "–"),
      h("td", { class: "num", title: version.features?.join(", ") }, count(version.features?.length)),
      h("td", { class: "keep" }, metricName(metric)),
      [value, version.baseline?.[metric]].map(one => h("td", { class: "num keep" }, metricValue(metric, one))),
      h("td", {}, known.model.promoted === number ? h("span", { class: "pill good" }, "promoted")
        : h("button", { type: "button", class: "quiet", onclick: promote(number) }, "Promote")));
  };

  const versions = () => card("Versions", "each measured on its own validation rows", table("Versions",
    [{ text: "Version" }, { text: "Label" }, { text: "Algorithm" }, { text: "Features", num: true }, { text: "Metric" },
      { text: "Value", num: true }, { text: "Baseline", num: true }, { text: "" }],
    known.model.versions.map(versionRow), "tall"));

  const describeLayer = layer => {
    const sizes = Object.entries(layer)
      .filter(([name, value]) => typeof value === "number" && value !== 0 && !(name === "stride" && value === 1))
      .map(([name, value]) => `${name} ${value}`);
    return sizes.length > 0 ? `${layer.type} (${sizes.join(", ")})` : layer.type;
  };

  const settings = version => {
    const layers = known.document.model.layers?.map(describeLayer).join(" → ");
    const all = { label: version.label, features: version.features?.join(", "), ...version.settings, layers };
    return card("Settings", version.jobId && h("a", { href: `#/jobs/${path(version.jobId)}` }, "Its job"),
      h("dl", { class: "body settings" },
        Object.entries(all).filter(([, value]) => value).map(([name, value]) => [h("dt", {}, name), h("dd", {}, value)])));
  };

  const details = version => {
    const cards = [
      !known.document.imported && card("Metrics", "on validation rows", metricsTable("Metrics", version.metrics, version.baseline)),
      version.importance && importanceCard(version),
      settings(version),
    ].filter(Boolean);
    return h("div", { class: "columns" }, cards.map(one => h("div", { class: cards.length === 3 ? "third" : "half" }, one)));
  };

  const draw = () => {
    const { model, document: made } = known;
    const shown = model?.versions.find(version => version.version === made?.version);
    const owner = model?.owner ? ` · by ${model.owner}` : "";
    morph(root, [
      h("p", { class: "crumb" }, h("a", { href: "#/training" }, "Training")),
      head(id,
        made ? `version ${made.version} · ${made.imported ? "ONNX" : `predicts ${made.data.label.column}`}${owner}`
          : !known.failure && "Loading",
        made && h("a", { class: "button primary", href: `#/training/+score?model=${encodeURIComponent(id)}` }, "Score a dataset")),
      known.failure && (known.failure.status === 404 ? h("div", { class: "card" }, empty("training", "Model not found", known.failure.message)) : fault(known.failure)),
      shown && h("div", { class: "stack" },
        warningBox(shown.warnings),
        made.data.image && card("Try it", null, h("div", { class: "body" }, tryImage(made.data.image))),
        mistakesCard(known.mistakes),
        versions(),
        otherRowsCard(shown),
        details(shown),
        !made.data.image && card("Try it", null, h("div", { class: "body" }, tryIt()))),
    ]);
  };

  const load = async () => {
    try {
      known.model = await ask(address);
      const version = known.document?.version ?? query.get("version") ?? inUse();
      known.document = await ask(`${address}/${encodeURIComponent(version)}`);
      known.failure = null;
      draw();
      const { jobId } = known.model.versions.find(one => one.version === known.document.version) ?? {};
      if (jobId && known.document.data.image) known.mistakes = await loadMistakes(jobId, context.signal);
    } catch (error) {
      if (error.name === "AbortError") throw error;
      known.failure = error;
    }
    draw();
  };
  draw();
  await load();
};
