// A form that stands for specs: it shows them with their commands, checks the first while one types, and submits them in order.

import { call, path } from "../api.js";
import { h, morph } from "../dom.js";
import { act, card, empty, fault, hasEnded, head, toast } from "./common.js";
import { sampleData } from "./examples.js";

const PAUSE = 400;

/** A word of a shell command. */
export const shellWord = text => /^[\w./,=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

/** Text as the name of a job or a model. */
export const slug = text => text.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-").replaceAll(/^-|-$/g, "").slice(0, 40) || "job";

/** A step for which there is no shorter command than submitting its spec. */
export const submitStep = spec => ({ spec, file: `${spec.name}.json`, command: `pipeline submit ${shellWord(`${spec.name}.json`)}` });

/** Returns a job once it has completed, or throws its error. */
export const completion = async (id, signal) => {
  for (;;) {
    const job = await call(`api/jobs/${path(id)}?waitSeconds=10`, { signal });
    if (job.status === "Completed") return job;
    if (hasEnded(job.status)) throw new Error(job.error?.message ?? "The job was cancelled.");
  }
};

/** What a user who may not add data is shown in place of data. */
export const nothingVisible = () =>
  h("p", { class: "card body" }, "Nothing here is visible to you yet. Ask an operator for a grant, or for the role submitter.");

/** What a form shows in an app without datasets. */
export const noData = (context, then) => h("div", { class: "card" }, empty("datasets", "No datasets yet",
  h("p", {}, h("a", { href: "#/datasets" }, "Upload a file"), ", or start with 1,000 generated deliveries."),
  h("p", {}, h("button", { type: "button", class: "primary", onclick: act(async () => {
    await completion((await call("api/jobs", { method: "POST", json: sampleData })).id, context.signal);
    await then();
  }) }, "Create sample data"))));

/**
 * `what` has `title`, `sub`, `action`, `values` (by field), `fields(form)`, `steps()`, which gives [{ spec, command, file }] or null while
 * a value is missing, and optionally `instead()`, which gives what takes the form's place, and `after`, the address to go to once all jobs
 * have completed. Without it, the first job is shown.
 */
export const jobForm = (root, context, what) => {
  const state = { plan: null, failure: null, busy: false }, { values } = what;
  let timer = 0, latest = 0;
  context.signal.addEventListener("abort", () => clearTimeout(timer));

  const check = async turn => {
    const steps = what.steps();
    if (!steps) return;
    try {
      const plan = await call("api/jobs/plan", { method: "POST", json: steps[0].spec, signal: context.signal });
      if (turn === latest) state.plan = plan;
    } catch (error) {
      if (turn === latest && error.name !== "AbortError") state.failure = error;
    }
    draw();
  };
  const changed = () => {
    [state.plan, state.failure] = [null, null];
    clearTimeout(timer);
    timer = setTimeout(check, PAUSE, ++latest);
    draw();
  };
  const set = (name, then) => event => {
    values[name] = event.target.type === "checkbox" ? event.target.checked : event.target.value;
    then?.();
    changed();
  };

  const submit = async event => {
    event.preventDefault();
    const steps = what.steps();
    if (state.busy || !steps) return;
    [state.busy, state.failure] = [true, null];
    latest++;
    draw();
    try {
      // Not with the view's signal: a later step must follow although the person has looked elsewhere.
      for (const { spec } of steps) {
        const started = await call("api/jobs", { method: "POST", json: spec });
        if (!what.after) location.hash = `#/jobs/${path(started.id)}`;
        else if (!started.schedule) (await completion(started.id)).output?.warnings?.forEach(warning => toast(warning));
      }
      if (what.after && !context.signal.aborted) location.hash = what.after;
    } catch (error) {
      state.failure = error;
      if (context.signal.aborted) toast(error.message, true);
    }
    state.busy = false;
    draw();
  };

  const field = (name, label, control) => h("div", { class: "field", key: name }, h("label", { for: `form-${name}` }, label), control);
  const form = {
    changed,
    text: (name, label) => field(name, label,
      h("input", { id: `form-${name}`, value: values[name], required: true, autocomplete: "off", oninput: set(name) })),
    lines: (name, label, rows = 7) => field(name, label,
      h("textarea", { id: `form-${name}`, rows, required: true, spellcheck: "false", oninput: set(name) }, values[name])),
    /** Options: [[value, text], …]. */
    choice: (name, label, options, then) => field(name, label, h("select", { id: `form-${name}`, onchange: set(name, then) },
      options.map(([value, text]) => h("option", { key: value, value, selected: value === values[name] }, text)))),
    flag: (name, label) => h("label", { class: "check", key: name },
      h("input", { type: "checkbox", checked: values[name], onchange: set(name) }), label),
  };

  const shown = ({ spec, command, file }, index) => h("div", { key: index }, card(file ?? "Spec", null,
    h("pre", { class: "text wrapped", tabindex: 0, role: "region", "aria-label": `Spec ${index + 1}` }, JSON.stringify(spec, null, 2)),
    h("div", { class: "body" }, h("p", { class: "hint" }, "On the command line:"), h("p", { class: "command" }, h("code", {}, command)))));

  const draw = () => morph(root, [
    head(what.title, what.sub),
    what.instead?.() || h("div", { class: "columns", key: "form" },
      h("form", { class: "half card", onsubmit: submit }, h("div", { class: "body stack" }, what.fields(form),
        state.failure && h("div", { key: "failure" }, fault(state.failure)),
        h("div", { class: "actions", key: "actions" },
          h("button", { type: "submit", class: "primary", disabled: state.busy || !what.steps() }, what.action),
          h("span", { class: "hint", role: "status" }, state.busy ? "Running …" : state.plan?.summary ?? "")))),
      h("div", { class: "half stack" },
        what.steps()?.map(shown) ?? h("p", { class: "card body hint" }, "Fill in the form to see its spec and its command."))),
  ]);

  changed();
  return form;
};
