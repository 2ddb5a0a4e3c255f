// One job: how far it is, its plan with its tasks, what it made or why it failed.

import { call, path } from "../api.js";
import { h, morph, stay } from "../dom.js";
import { ago, bytes, compact, count, duration, moment, plural } from "../format.js";
import { act, bar, card, confirm, empty, facts, fault, hasEnded, head, maySubmit, pill, table, titleOf, toast } from "../parts/common.js";
import { dag } from "../parts/dag.js";
import { exportCard, isExport, loadExport } from "../parts/export.js";
import { logLines, timeline } from "../parts/job-log.js";
import { json, pretty } from "../parts/json.js";
import { memberTasks } from "../parts/member-tasks.js";
import { driftCard, warningBox } from "../parts/model-quality.js";
import { ofJob, resultBody } from "../parts/result.js";
import { elapsed, share, tone } from "./jobs.js";

const TOP = 1000, LOG_TOP = 10000;
// Panels of kinds of jobs, which other views show, too.
const panels = { training: "../parts/curves.js", simulation: "../parts/player.js", workflow: "../parts/steps.js" };

export default async (root, context, { id }) => {
  const address = `api/jobs/${path(id)}`;
  const known = { me: null, job: null, result: null, rows: null, plan: null, spec: null, failure: null, panel: null, ran: null, log: null };
  const ask = (where, options = {}) => call(where, { ...options, signal: context.signal });

  // The stages that a job tells, or else those of its plan with what its progress says of them.
  const stages = job => {
    if (job.tasks) return job.tasks.stages;
    if (!known.plan) return null;
    const at = known.plan.stages.findIndex(stage => stage.name === job.progress?.stage);
    return known.plan.stages.map((stage, i) => {
      const isOver = job.status === "Completed" || (at >= 0 && i < at);
      // The figures of a job that has come to its last stage are still those of the one before.
      const counts = i === at && !isOver && (i === 0 || i < known.plan.stages.length - 1) && job.progress.tasksTotal > 0;
      return counts ? { ...stage, tasksTotal: job.progress.tasksTotal, tasksDone: job.progress.tasksDone } : { ...stage, tasksTotal: stage.tasks, tasksDone: isOver ? stage.tasks : 0 };
    });
  };
  const failedStage = (job, all) => job.status === "Failed" ? all.find(stage => job.error?.task?.startsWith(`${stage.name}/`) || job.error?.task === stage.name)?.name ?? job.progress?.stage : null;

  const slowest = job => {
    const most = Math.max(1, ...job.tasks.slowest.map(task => task.milliseconds));
    return card("Slowest tasks", `of ${count(job.progress.tasksDone)} completed`, h("div", { class: "body" }, h("ol", { class: "slow" }, job.tasks.slowest.map(task =>
      h("li", {}, h("span", {}, h("code", {}, task.task), " ",
        h("span", { class: "hint" }, `${compact(task.rowsRead)} rows · ${bytes(task.bytesRead)}`),
        task.reason && h("span", { class: "hint", css: { display: "block" } }, task.reason)), h("b", {}, duration(task.milliseconds)),
        bar(task.milliseconds / most, "", `Duration of ${task.task}`))))));
  };

  const did = all => all.some(stage => stage.figures) && table("Stage metrics",
    [{ text: "Stage" }, ...["Rows read", "Rows written", "Read", "Written", "Spilled to disk", "Total task time", "Slowest task"].map(text => ({ text, num: true }))],
    all.filter(stage => stage.figures).map(({ name, figures: of }) => h("tr", { key: name }, h("td", {}, name),
      [compact(of.rowsRead), compact(of.rowsWritten), bytes(of.bytesRead), bytes(of.bytesWritten), bytes(of.bytesSpilled), duration(of.milliseconds), duration(of.slowestMilliseconds)].map(value => h("td", { class: "num" }, value)))));

  // A training's progress is that of its last epoch, out of all that early stopping may have saved.
  const hasTrained = job => job.kind === "training" && job.status === "Completed";
  const hasScored = job => (job.kind === "batch" || job.kind === "scoring") && job.output.statistics?.version > 0;

  const figures = job => facts(
    job.progress?.tasksTotal > 0 && !hasTrained(job)
    && [job.kind === "workflow" ? "Steps" : "Tasks", `${compact(job.progress.tasksDone)} / ${compact(job.progress.tasksTotal)}`],
    ["Duration", duration(elapsed(job))],
    job.progress?.stage && !hasEnded(job.status) && ["Stage", job.progress.stage, job.progress.stages > 0 ? `${job.progress.stageNumber} of ${job.progress.stages}` : null],
    job.progress?.rowsRead > 0 && ["Rows read", compact(job.progress.rowsRead)],
    job.progress?.bytesRead > 0 && ["Read", bytes(job.progress.bytesRead)],
    job.output?.summary && ["Result", h("small", {}, job.output.summary)],
    job.output && !job.output.summary && ["Result", compact(job.output.rows), job.output.rows === 1 ? "row" : "rows"],
    job.output && ["Result files", compact(job.output.fileCount), bytes(job.output.bytes)],
    ["Submitted", h("span", { title: moment(job.createdAt) }, ago(job.createdAt))]);

  const draw = () => {
    const { job } = known;
    if (!job) {
      morph(root, known.failure ? [head("Job", id), known.failure.status === 404
        ? h("div", { class: "card" }, empty("jobs", "Job not found", "It may have been purged, or the address is wrong.", h("a", { class: "button", href: "#/jobs" }, "All jobs")))
        : fault(known.failure)] : head("Job", "Loading"));
      return;
    }
    const all = stages(job), mayStart = maySubmit(known.me);
    // An analyst's large query becomes a job.
    const mayStop = mayStart || (known.me.role === "analyst" && job.owner === known.me.name);
    morph(root, [
      h("p", { class: "crumb" }, h("a", { href: "#/jobs" }, "Jobs")),
      head(titleOf(job), h("span", { class: "actions" }, pill(job.status), h("span", { class: "tag" }, job.kind),
        job.title && h("span", {}, job.name), h("span", { class: "mono" }, job.id),
        job.owner && h("span", {}, `by ${job.owner}`)),
        mayStop && !hasEnded(job.status) && h("button", { class: "danger", type: "button", onclick: act(async () => {
          if (!await confirm("Cancel this job?", "Its running tasks will stop, and its temporary data will be deleted.",
            "Cancel job")) return;
          await ask(address, { method: "DELETE" });
          toast("Job cancelled.");
          refresh();
        }) }, "Cancel"),
        mayStart && hasEnded(job.status) && h("button", { type: "button", onclick: act(async () => {
          const started = await ask(`${address}/restart`, { method: "POST" });
          toast("Job restarted.");
          location.hash = `#/jobs/${path(started.id)}`;
        }) }, job.kind === "workflow" && job.status !== "Completed" ? "Continue" : "Run again"),
        mayStop && hasEnded(job.status) && h("button", { class: "danger", type: "button", onclick: act(async () => {
          if (!await confirm("Delete this job?",
            `Its result and spec will be deleted too${job.kind === "workflow" ? ", and so will the jobs of its steps" : ""}. `
            + "Datasets and models that it created are retained.", "Delete job")) return;
          await ask(`${address}?purge=1`, { method: "DELETE" });
          toast("Job deleted.");
          location.hash = "#/jobs";
        }) }, "Delete"),
        mayStart && h("a", { class: "button", href: `#/jobs/new?from=${path(job.id)}` }, "Edit as new")),
      h("div", { class: "stack" },
        known.failure && fault(known.failure),
        job.error && h("div", { class: "fault", role: "alert" }, h("strong", {}, job.error.message), job.error.task && h("p", {}, "Task ", h("code", {}, job.error.task)), job.error.blob && h("p", {}, "Object ", h("code", {}, job.error.blob)), job.error.advice && h("p", {}, h("b", {}, "What to do: "), job.error.advice)),
        job.kind === "grid" && warningBox(job.output?.warnings),
        h("section", { class: "card", "aria-label": "Progress" },
          h("div", { class: "body stack" }, figures(job), bar(share(job), tone(job)),
            !hasTrained(job) && job.progress?.note && h("p", { class: "hint" }, job.progress.note))),
        job.kind !== "grid" && job.output?.warnings && card(job.kind === "evaluation" ? "Notes" : "Warnings", null,
          h("div", { class: "body" }, h("ul", { class: "hint" }, job.output.warnings.map(warning => h("li", {}, warning))))),
        driftCard(job.output?.drift),
        known.result && isExport(job) && h("div", { key: "export" }, exportCard(known.file)),
        known.panel?.nodes(job),
        all && card("Plan", known.plan?.summary, dag(all, job.status, failedStage(job, all)), did(all), known.plan?.notes?.length ? h("div", { class: "body" }, h("ul", { class: "hint" }, known.plan.notes.map(note => h("li", {}, note)))) : null),
        h("div", { class: "columns", key: "outcome" },
          known.result && h("div", { key: "result" },
              card("Result", `${plural(known.result.rowCount, "row")} · ${plural(known.result.columns.length, "column")}`,
                stay(known.rows))),
          job.tasks?.slowest.length ? h("div", { key: "slow", class: "half" }, slowest(job)) : null),
        known.log && timeline(known.log, hasEnded(job.status) ? Date.parse(job.updatedAt) : Date.now()),
        known.ran?.tasks.length > 0 && h("details", { class: "card", key: "members" },
          h("summary", { class: "body" }, `Tasks by member (${known.ran.truncated ? "newest " : ""}${count(known.ran.tasks.length)})`),
          memberTasks("Tasks by member", known.ran.tasks)),
        known.log && logLines(known.log, job.id),
        known.spec && h("details", { class: "card", key: "spec" }, h("summary", { class: "body" }, "Submitted spec"), json(known.spec)),
      ),
    ]);
  };

  // Members report their tasks once a second, so the list may still grow just after the job has ended.
  let isCluster = null, finalLoads = 3;
  const refreshMembers = async () => {
    isCluster ??= (await ask("api/cluster")).members.length > 0;
    if (!isCluster || (hasEnded(known.job.status) && finalLoads-- <= 0)) return;
    known.ran = await ask(`${address}/tasks`);
    draw();
  };

  // A long log is read less often. Other instances write theirs with a delay, so it may still grow after the job has ended.
  let nextLog = 0;
  const refreshLog = async () => {
    if (Date.now() < nextLog) return;
    const started = Date.now(), sinceEnd = hasEnded(known.job.status) ? started - Date.parse(known.job.updatedAt) : 0;
    // The rest of the page does not depend on the log, which a data policy may withhold.
    known.log = await ask(`${address}/logs?top=${LOG_TOP}`).catch(error => error.name === "AbortError" ? Promise.reject(error) : known.log);
    nextLog = sinceEnd > 150000 ? Infinity : Date.now() + Math.max(sinceEnd / 2, 10 * (Date.now() - started));
    draw();
  };

  const refresh = context.every(1000, async () => {
    try {
      if (known.job && hasEnded(known.job.status) && (known.result || !known.job.output)) return await Promise.all([refreshMembers(), refreshLog()]);
      const [job, me] = await Promise.all([ask(address), known.me ?? ask("api/me")]);
      Object.assign(known, { job, me, failure: null });
      context.title(titleOf(job));
      if (panels[job.kind] && !known.panel) {
        const { default: open } = await import(panels[job.kind]);
        known.panel = open(id, context, draw);
      }
      draw();
      await known.panel?.refresh(job);
      await refreshMembers();
      if (job.output && !known.result) {
        const result = await ask(`${address}/result?top=${TOP}`);
        // The result of an export is its summary, which nobody should download in place of the file.
        const source = isExport(job) ? {} : { ...ofJob(address, result, context.signal), showsLastColumns: hasScored(job) };
        if (isExport(job)) known.file = await loadExport(id, context.signal);
        Object.assign(known, { result, rows: resultBody(`Result of ${job.name}`, job.name || job.id, result, source) });
        draw();
      }
      if (known.spec === null) {
        const spec = await ask(`${address}/spec`, { as: "text" });
        known.spec = pretty(spec);
        // A plan made afterwards may be refused, as when the dataset that the job wrote is there now: then it shows none.
        if (!job.tasks && job.kind !== "workflow") known.plan = await ask("api/jobs/plan", { method: "POST", json: spec })
          .catch(() => null);
      }
      await refreshLog();
    } catch (error) {
      if (error.name === "AbortError") throw error;
      known.failure = error.status ? error : null;
    }
    draw();
  });
  draw();
};
