// What an app without data offers.

import { call, path } from "../api.js";
import { h } from "../dom.js";
import { act, card, maySubmit } from "./common.js";
import { sampleData } from "./examples.js";
import { completion, nothingVisible } from "./job-form.js";
import { dropPlace } from "./upload.js";

const step = (title, ...body) => h("div", { class: "third" }, card(title, null, h("div", { class: "body plan" }, body)));
const button = (text, href) => h("a", { class: "button", href }, text);
const openTable = name => location.hash = `#/datasets/${path(name)}`;

/** Returns a function that gives the steps for a user. */
export const firstSteps = (context, draw) => {
  const place = dropPlace({ draw, done: openTable, signal: context.signal });
  const createSample = act(async () => {
    await completion((await call("api/jobs", { method: "POST", json: sampleData })).id, context.signal);
    openTable("sample_deliveries");
  });
  return me => !maySubmit(me) ? nothingVisible()
    : h("div", { class: "stack", key: "first-steps" },
      card("Add your data", null, h("div", { class: "body" }, place())),
      h("div", { class: "columns" },
        step("Or try a sample", h("p", {}, "A table of 1,000 generated deliveries, to query, chart and train a model on."),
          h("div", { class: "actions" }, h("button", { type: "button", class: "primary", onclick: createSample }, "Create sample data"))),
        step("Run an example", h("p", {}, "Each opens as a spec that you can change."),
          h("div", { class: "actions" }, button("A stream", "#/streams/+"), button("A simulation", "#/jobs/new?example=simulation"))),
        step("Use the command line", h("p", {}, "It talks to this app when you run it in the app's folder."),
          h("p", {}, h("code", {}, "pipeline upload sales.csv sales")))));
};
