// A new job: its spec, written and checked against the datasets, and its plan.

import { call, path } from "../api.js";
import { h } from "../dom.js";
import { moment, plural } from "../format.js";
import { card, toast } from "../parts/common.js";
import { dag } from "../parts/dag.js";
import { draft } from "../parts/draft.js";
import { examples } from "../parts/examples.js";
import { specEditor } from "../parts/spec-editor.js";

// The same id would be refused: this is another job. A spec with comments keeps them, and its id if it has one.
const anew = spec => {
  try {
    return JSON.stringify({ ...JSON.parse(spec), id: undefined }, null, 2);
  } catch {
    return spec;
  }
};

const planCard = plan => card("Plan", plural(plan.stages.length, "stage"), dag(plan.stages.map(stage => ({ ...stage, tasksDone: 0, tasksTotal: stage.tasks })), "", null),
  h("div", { class: "body stack" },
    plan.notes.length ? h("ul", { class: "hint" }, plan.notes.map(note => h("li", {}, note))) : null,
    h("ul", { class: "hint" }, plan.stages.flatMap(stage => stage.details.map(detail => h("li", {}, h("b", {}, stage.name), ` ${detail}`))))));

// The id makes the edited spec replace its schedule.
const specOfSchedule = async (name, signal) => {
  const withAllDigits = (_, value, parsed) => typeof value === "number" && parsed ? JSON.rawJSON(parsed.source) : value;
  const { spec } = JSON.parse(await call(`api/schedules/${path(name)}`, { as: "text", signal }), withAllDigits);
  return JSON.stringify({ ...spec, id: name }, null, 2);
};

export default (root, context, { query }) => {
  const from = query.get("from"), schedule = query.get("schedule");
  const example = Object.hasOwn(examples, query.get("example")) ? examples[query.get("example")] : null;
  // Once: who reloads finds what was written since.
  if (example) history.replaceState(null, "", "#/jobs/new");
  const text = from ? call(`api/jobs/${path(from)}/spec`, { as: "text", signal: context.signal }).then(anew)
    : (example ? null : draft.get()) ?? JSON.stringify(example ?? examples.batch, null, 2);
  return specEditor(root, context, schedule ? specOfSchedule(schedule, context.signal) : text, {
    back: h("a", { href: "#/jobs" }, "Jobs"), title: "New job", sub: "A spec is a JSON document. It is validated against its datasets before the job starts.", action: "Start job",
    ...schedule && { title: `Edit the schedule ${schedule}`, action: "Save schedule" },
    examples, draft,
    check: (spec, signal) => call("api/jobs/plan", { method: "POST", json: spec, signal }),
    summary: plan => plan.summary, plan: planCard,
    start: async spec => {
      const started = await call("api/jobs", { method: "POST", json: spec });
      toast(started.schedule ? `Job scheduled. Next run: ${moment(started.next)}.` : "Job submitted.");
      location.hash = started.schedule ? `#/jobs/+schedule/${path(started.name)}` : `#/jobs/${path(started.id)}`;
    },
  });
};
