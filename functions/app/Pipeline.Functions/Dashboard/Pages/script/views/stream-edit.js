// A new stream, or another spec for one: written, checked, and started.

import { call, path } from "../api.js";
import { h } from "../dom.js";
import { card, confirm, table, toast } from "../parts/common.js";
import { streamDraft } from "../parts/draft.js";
import { streamExamples } from "../parts/examples.js";
import { locate } from "../parts/pointer.js";
import { specEditor } from "../parts/spec-editor.js";

// A stream is put under its name.
const nameOf = spec => {
  const [, name] = /^"name"\s*:\s*"([^"]+)"$/.exec(spec.slice(...locate(spec, "/name") ?? [0, 0])) ?? [];
  if (!name) throw new Error('The spec needs a name for the stream: "name": "…".');
  return name;
};

const put = (spec, query, signal) => call(`api/streams/${path(nameOf(spec))}${query}`, { method: "PUT", json: spec, signal });

const exists = name => call(`api/streams/${path(name)}`).then(() => true, error => {
  if (error.status !== 404) throw error;
  return false;
});

const mayPut = async name => !await exists(name) || confirm(`Replace the stream ${name}?`,
  "A stream of this name exists. This spec would replace its query and its sinks. To keep both, choose another name.", "Replace stream");

const planCard = plan => card("Plan", `reads ${plan.hub}`, h("ul", { class: "body hint" }, plan.plan.map(line => h("li", {}, line))),
  table("Result columns", [{ text: "Column" }, { text: "Type" }], plan.columns.map(column => h("tr", {}, h("td", {}, h("b", {}, column.name)), h("td", {}, h("code", {}, column.type))))));

export default (root, context, { query }) => {
  const from = query.get("from");
  const text = from ? call(`api/streams/${path(from)}`, { signal: context.signal }).then(stream => JSON.stringify({ name: from, ...stream.spec }, null, 2)) : streamDraft.get() ?? JSON.stringify(streamExamples.averages, null, 2);
  return specEditor(root, context, text, {
    back: h("a", { href: "#/streams" }, "Streams"), title: from ? `Edit ${from}` : "New stream", sub: "A stream is a continuous query over the events of a hub.",
    action: from ? "Apply" : "Create stream", examples: streamExamples, draft: streamDraft,
    check: (spec, signal) => put(spec, "?dryRun=1", signal),
    summary: plan => `The stream ${plan.name} can run. ${plan.change ?? ""}`, plan: planCard,
    start: async spec => {
      if (nameOf(spec) !== from && !await mayPut(nameOf(spec))) return false;
      const { name } = await put(spec, "");
      toast(`The stream ${name} is running.`);
      location.hash = `#/streams/${path(name)}`;
    },
  });
};
