// The first page: whether everything is all right, what runs, and the latest results.

import { call, path } from "../api.js";
import { h, morph } from "../dom.js";
import { ago, count, moment, plural } from "../format.js";
import { attention } from "../parts/attention.js";
import { allDatasets, nodeLink } from "../parts/catalog.js";
import { bar, card, fault, hasEnded, head, maySubmit, message, pill, schedulePage, titleOf } from "../parts/common.js";
import { exportDownload, isExport, isFile } from "../parts/export.js";
import { share, standing, tone } from "./jobs.js";

const MAX_JOBS = 100, MAX_ITEMS = 8, MAX_AFFECTED = 5;
// The states take a request for each table, so they are read far less often than the jobs.
const STATES_EVERY = 60_000, STATES_AT_MOST_EVERY = 10_000, BUSY_JOBS_EVERY = 3_000, IDLE_JOBS_EVERY = 15_000;

const jobLink = job => h("a", { href: `#/jobs/${path(job.id)}` }, h("b", {}, titleOf(job)));

const list = (label, all, line, more) => h("ul", { class: "items", "aria-label": label }, all.slice(0, MAX_ITEMS).map(line),
  all.length > MAX_ITEMS && h("li", { key: "more" }, h("a", { href: more }, `${count(all.length - MAX_ITEMS)} more`)));

const affects = nodes => nodes.length > 0 && h("p", { class: "hint" }, "Also affects ",
  nodes.slice(0, MAX_AFFECTED).map((node, i) => [i > 0 && ", ", nodeLink(node)]),
  nodes.length > MAX_AFFECTED && ` and ${count(nodes.length - MAX_AFFECTED)} more`, ".");

const problem = (item, me) => h("li", { key: item.key }, pill(item.state), h("div", { class: "plan" },
  h("p", { class: "actions spaced" }, item.node ? nodeLink(item.node) : h("a", { href: item.href }, h("b", {}, item.title)),
    h("span", { class: "hint" }, item.node?.kind.replace("dataset", "table") ?? item.subtitle),
    (item.state === "Failed" || isFile(item.node)) && item.jobId && h("a", { href: `#/jobs/${path(item.jobId)}` }, "Its job"),
    item.schedule && h("a", { href: schedulePage(item.schedule.name) }, "Its schedule"),
    item.node && exportDownload(item.node)),
  item.reason && h("p", { class: "clamped" }, item.reason),
  h("p", {}, h("b", {}, maySubmit(me) ? "What to do: " : "What a submitter can do: "), item.remedy), affects(item.affected)));

const runningJob = job => h("li", { key: job.id }, pill(job.status), h("div", { class: "plan" },
  h("p", {}, jobLink(job)), message(job.progress?.note ?? standing(job)), bar(share(job), tone(job), `Progress of ${titleOf(job)}`)));

const runningStream = node =>
    h("li", { key: node.id }, pill(node.state), h("p", {}, nodeLink(node), " ", h("span", { class: "hint" }, "stream")));

// What a job has written is shown with its own state, while that job is its last writer.
const result = (job, written) => h("li", { key: job.id }, pill(job.status), h("div", {},
  h("p", { class: "actions spaced" }, jobLink(job), written && [h("span", {}, "→ ", nodeLink(written)), pill(written.state),
    exportDownload(written)]),
  h("p", { class: "hint" }, standing(job), " · ", h("span", { title: moment(job.updatedAt) }, ago(job.updatedAt)))));

const latestResults = (jobs, nodes) => {
  const isShown = node => isFile(node) || (node.state !== "Missing" && node.state !== "Unknown");
  const written = new Map(nodes.filter(node => node.jobId && isShown(node)).map(node => [node.download?.jobId ?? node.jobId, node]));
  // Exports of one table to several files have one title, but are different results.
  const keyOf = job => isFile(written.get(job.id)) ? written.get(job.id).id : `${job.name}\n${titleOf(job)}`;
  const completed = jobs.filter(job => job.status === "Completed").sort((a, b) => b.updatedAt.localeCompare(a.updatedAt));
  // An export whose file a later job has replaced is no longer a result.
  const current = completed.filter(job => !isExport(job) || written.has(job.id) || nodes.length === 0);
  const newest = [...Map.groupBy(current, keyOf).values()].map(([job]) => job).slice(0, MAX_ITEMS);
  return newest.length === 0 ? h("p", { class: "body hint" }, "No job has completed yet.")
    : list("Latest results", newest, job => result(job, written.get(job.id)));
};

const verdict = items =>
  items.length === 0 ? "Everything is all right" : `${plural(items.length, "thing")} ${items.length === 1 ? "needs" : "need"} attention`;

export default (root, context) => {
  const known = { me: null, jobs: null, nodes: null, datasets: null, schedules: [] }, failures = new Map();
  let statesAt = 0, endings = null, steps = null;

  const running = () => [
    ...known.jobs.filter(job => !hasEnded(job.status)).map(runningJob),
    ...(known.nodes ?? []).filter(node => node.kind === "stream" && node.state === "Running").map(runningStream),
  ];
  const isEmpty = () => known.jobs.length + known.nodes.length + known.datasets.length === 0;

  // Without the states, nothing can be called all right.
  const attentionCard = items => {
    if (!items) return failures.size === 0 && h("p", { class: "card body hint", key: "checking" }, "Checking the tables …");
    return items.length > 0
        ? h("div", { key: "attention" },
            card("Needs attention", null, list("Needs attention", items, item => problem(item, known.me), "#/lineage")))
      : h("p", { class: "card body all-right", key: "all-right", role: "status" },
          "No table, report, stream, model or schedule that you can see has a problem, and ",
          known.jobs.length < MAX_JOBS ? "no job" : `none of the last ${MAX_JOBS} jobs`, " has failed in the last day.");
  };

  const draw = () => {
    const isWhole = known.jobs && known.nodes && failures.size === 0, items = isWhole && attention(known);
    const errors = [...new Set([...failures.values()].map(error => error.message))].map(text => fault({ message: text }));
    if (isWhole && steps && isEmpty()) {
      const summary = known.me.role === "operator" ? "This app has no data yet." : "You can see no data yet.";
      morph(root, [head("Welcome", summary), steps(known.me)]);
      return;
    }
    const busy = known.jobs && running();
    morph(root, [
      head("Overview", items ? verdict(items) : errors.length === 0 && "Loading"),
      h("div", { class: "stack", key: "overview" }, errors, known.jobs && [
        attentionCard(items),
        h("div", { key: "running" }, card("Running", null,
          busy.length > 0
              ? list("Running", busy, line => line, "#/jobs?status=Running") : h("p", { class: "body hint" }, "Nothing is running."))),
        h("div", { key: "results" },
            card("Latest results", h("a", { href: "#/jobs" }, "All jobs"), latestResults(known.jobs, known.nodes ?? []))),
      ]),
    ]);
  };

  const load = async (part, read) => {
    try {
      await read();
      failures.delete(part);
    } catch (error) {
      if (error.name === "AbortError") throw error;
      failures.set(part, error);
    }
    draw();
  };
  const ask = address => call(address, { signal: context.signal });

  // A job that has ended may have changed a state.
  const loadJobs = () => load("jobs", async () => {
    ({ jobs: known.jobs } = await ask(`api/jobs?top=${MAX_JOBS}`));
    const ended = known.jobs.filter(job => hasEnded(job.status)).map(job => job.id).join();
    endings ??= ended;
    if (ended !== endings && Date.now() - statesAt >= STATES_AT_MOST_EVERY) {
      endings = ended;
      loadStates();
    }
  });
  context.every(() => known.jobs?.some(job => !hasEnded(job.status)) ? BUSY_JOBS_EVERY : IDLE_JOBS_EVERY, loadJobs);
  const loadStates = context.every(STATES_EVERY, () => load("states", async () => {
    statesAt = Date.now();
    const [me, { nodes, schedules = [] }, datasets] =
      await Promise.all([known.me ?? ask("api/me"), ask("api/lineage"), allDatasets(context.signal)]);
    if (nodes.length + datasets.length === 0) steps ??= (await import("../parts/first-steps.js")).firstSteps(context, draw);
    Object.assign(known, { me, nodes, datasets, schedules });
  }));
  draw();
};
