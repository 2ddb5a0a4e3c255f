// Volunteers: work units by state, hosts, and who has done most.

import { call, path } from "../api.js";
import { h, morph } from "../dom.js";
import { ago, bytes, compact, count, measure, moment } from "../format.js";
import { act, card, empty, facts, fault, hasEnded, head, pill, table, toast } from "../parts/common.js";

const TOP = 100, JOBS = 20;

// Every state of a result, in the order of its life, with the colour that it has elsewhere.
const states = [["unsent", "waiting for a host", "var(--c8)"], ["inProgress", "running on a host", "var(--c1)"],
  ["inconclusive", "inconclusive", "var(--c5)"], ["valid", "valid", "var(--c3)"], ["invalid", "invalid", "var(--c7)"],
  ["errors", "failed", "var(--bad)"], ["noReply", "timed out", "var(--c2)"], ["tooLate", "too late", "var(--c4)"],
  ["abandoned", "abandoned", "var(--line-strong)"]];

export default (root, context) => {
  const known = { statistics: null, rows: null, hosts: null, jobs: [], failure: null };
  const ask = where => call(where, { signal: context.signal });
  // Hosts are for operators; whoever may not see them sees the rest.
  const askHosts = () => ask(`api/grid/hosts?top=${TOP}`).catch(error => { if (error.status === 403) return null; throw error; });

  const stateBar = () => {
    const { statistics } = known, all = states.map(([name, text, colour]) => ({ name, text, colour, n: statistics[name] ?? 0 })), total = all.reduce((sum, one) => sum + one.n, 0);
    return card("Results by state", `${compact(total)} in total`, h("div", { class: "body stack" },
      h("div", { class: "states", role: "img", "aria-label": all.filter(one => one.n).map(one => `${one.n} ${one.text}`).join(", ") || "no results yet" }, all.filter(one => one.n).map(one => h("i", { css: { "flex-grow": String(one.n), background: one.colour }, title: `${one.n} ${one.text}` }))),
      h("div", { class: "legend" }, all.map(one => h("span", {}, h("i", { css: { background: one.colour } }), `${one.text} ${compact(one.n)}`)))));
  };

  const accountButton = ({ banned, host: { volunteerId } }) => {
    const label = `${banned ? "Readmit" : "Ban"} account`;
    return h("button", { type: "button", class: "quiet", "aria-label": `${label} ${volunteerId}`, onclick: act(async () => {
      await call(`api/grid/volunteers/${encodeURIComponent(volunteerId)}/${banned ? "readmit" : "ban"}`, { method: "POST" });
      toast(banned ? "Account readmitted." : "Account banned.");
      turn();
    }) }, label);
  };

  const hostRow = host => h("tr", { key: host.host.hostId },
    h("td", {}, h("b", { class: "mono" }, host.host.hostId), host.banned ? [" ", h("span", { class: "pill bad" }, "banned")] : null,
      h("div", { class: "hint" }, `${host.facts.platform} · ${host.facts.cores} ${host.facts.cores === 1 ? "core" : "cores"} · ${bytes(host.facts.memoryBytes)}`)),
    h("td", { class: "num" }, count(host.inProgress)), h("td", { class: "num" }, compact(host.valid)), h("td", { class: "num" }, compact(host.invalid + host.errors)), h("td", { class: "num" }, measure(host.credit)), h("td", { title: moment(host.lastContactAt) }, ago(host.lastContactAt)),
    h("td", {}, h("button", { type: "button", class: "quiet", "aria-label": `${host.banned ? "Readmit" : "Ban"} host ${host.host.hostId}`, onclick: act(async () => {
      await call(`api/grid/hosts/${encodeURIComponent(host.host.hostId)}/${host.banned ? "readmit" : "ban"}`, { method: "POST" });
      toast(host.banned ? "Host readmitted." : "Host banned.");
      turn();
    }) }, host.banned ? "Readmit" : "Ban"), accountButton(host)));

  // What a job did is in its output; while it runs, in its progress.
  const jobRow = job => {
    const did = job.output?.statistics;
    return h("tr", { key: job.id }, h("td", {}, h("a", { href: `#/jobs/${path(job.id)}` }, h("b", {}, job.name || job.id))), h("td", {}, pill(job.status)),
      h("td", { class: "num" }, did ? `${compact(did.unitsDone)} / ${compact(did.units)}` : job.progress?.tasksTotal > 0 ? `${compact(job.progress.tasksDone)} / ${compact(job.progress.tasksTotal)}` : "–"),
      h("td", { class: "num" }, compact(did?.results)), h("td", { class: "num" }, compact(did?.resultsValid)), h("td", { class: "num" }, did ? compact(did.resultsInvalid + did.resultsFailed + did.resultsWithoutReply) : "–"),
      h("td", { class: "num" }, compact(job.output?.rows)), h("td", { title: moment(job.updatedAt) }, hasEnded(job.status) ? ago(job.updatedAt) : "running"));
  };

  const draw = () => {
    const { statistics, rows, hosts, jobs } = known;
    const isQuiet = statistics && !statistics.units && !hosts?.length && !rows?.length && jobs.length === 0;
    morph(root, [
      head("Grid", statistics ? `${count(statistics.hostsActive)} of ${count(statistics.hosts)} hosts active in the last 24 hours` : "Loading"),
      known.failure && fault(known.failure),
      isQuiet && h("div", { class: "card" }, empty("grid", "No volunteers yet", "A grid job splits its work into work units for volunteers' computers. Start one, then run a volunteer on any machine:", h("p", {}, h("code", {}, "dotnet run --project functions/Pipeline.Embedded -- volunteer --help")))),
      statistics && !isQuiet && h("div", { class: "stack" },
        h("section", { class: "card", "aria-label": "Metrics" }, h("div", { class: "body" }, facts(["Open jobs", compact(statistics.jobs)],
          ...statistics.jobs > 0 ? [["Work units", compact(statistics.units)],
            ["Done", compact(statistics.unitsDone), statistics.units ? `${Math.floor(statistics.unitsDone / statistics.units * 100)} %` : null],
            ["Failed", compact(statistics.unitsFailed)], ["Credit", measure(statistics.credit)]] : [],
          ["Volunteers", compact(statistics.volunteers)], ["Hosts", compact(statistics.hosts)]))),
        statistics.jobs > 0 && stateBar(),
        jobs.length > 0 && h("div", { key: "jobs" },
          card("Jobs", "most recent", table("Jobs",
          [{ text: "Job" }, { text: "Status" }, { text: "Work units", num: true }, { text: "Results", num: true },
          { text: "Valid", num: true }, { text: "Failed", num: true }, { text: "Rows", num: true }, { text: "Ended" }], jobs.map(jobRow)))),
        hosts && h("div", { key: "hosts" }, card("Hosts", "by credit",
          hosts.length ? table("Hosts", [{ text: "Host" }, { text: "In progress", num: true }, { text: "Valid", num: true },
          { text: "Failed", num: true }, { text: "Credit", num: true }, { text: "Last seen" }, { text: "" }], hosts.map(hostRow),
          "tall sticky") : h("p", { class: "body hint" }, "No host has registered yet."))),
        card("Leaderboard", "by validated credit", rows?.length ? table("Leaderboard", [{ text: "", num: true }, { text: "Volunteer" }, { text: "Valid", num: true }, { text: "Credit", num: true }], rows.map((row, i) => h("tr", { key: row.volunteerId },
          h("td", { class: "num" }, row.rank ?? i + 1), h("td", {}, h("b", {}, row.name ?? row.volunteerId)), h("td", { class: "num" }, compact(row.validResults)), h("td", { class: "num" }, measure(row.credit)))), "tall sticky") : h("p", { class: "body hint" }, "No validated results yet."))),
    ]);
  };

  const turn = context.every(3000, async () => {
    try {
      const [statistics, board, hosts, { jobs }] = await Promise.all([ask("api/grid/statistics"), ask(`api/grid/leaderboard?top=${TOP}`), askHosts(), ask(`api/jobs?kind=grid&top=${JOBS}`)]);
      Object.assign(known, { statistics, rows: board.rows, hosts: hosts?.hosts ?? null, jobs, failure: null });
    } catch (error) {
      if (error.name === "AbortError") throw error;
      known.failure = error.status ? error : null;
    }
    draw();
  });
  draw();
};
