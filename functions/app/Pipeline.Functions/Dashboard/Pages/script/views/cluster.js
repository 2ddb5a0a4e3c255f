// The members of the cluster and the pools of runners, and what they run now.

import { call } from "../api.js";
import { h, morph } from "../dom.js";
import { ago, count, moment, plural } from "../format.js";
import { card, empty, fault, head, pill, table } from "../parts/common.js";
import { memberTasks } from "../parts/member-tasks.js";

const columns = [
  { text: "Member" }, { text: "Status" }, { text: "Roles" }, { text: "Holds", title: "What this member does for the whole cluster" },
  { text: "Tasks", num: true, title: "Running tasks / slots" }, { text: "Version" }, { text: "Last heartbeat" },
];

const tags = names => names.map(name => [h("span", { class: "tag" }, name), " "]);

const row = member => h("tr", { key: member.name },
  h("td", {}, h("b", {}, member.name), h("span", { class: "hint", css: { display: "block" } }, member.url)),
  h("td", {}, pill(member.status)),
  h("td", {}, tags(member.roles)),
  h("td", {}, tags(member.leases)),
  h("td", { class: "num" }, member.slots > 0 ? `${count(member.tasks.length)} / ${count(member.slots)}` : "–"),
  h("td", {}, member.version),
  h("td", { title: moment(member.seenAt) }, ago(member.seenAt)));

const poolColumns = [
  { text: "Pool" }, { text: "Labels" }, { text: "Region" }, { text: "Users", title: "Who may run jobs there besides operators" },
  { text: "Runners", num: true, title: "Runners that are up" }, { text: "Waiting", num: true, title: "Tasks that wait for a runner" },
];

const poolRow = pool => h("tr", { key: pool.name },
  h("td", {}, h("b", {}, pool.name)),
  h("td", {}, tags(pool.labels)),
  h("td", {}, pool.region ?? "–"),
  h("td", {}, pool.users.join(", ") || "–"),
  h("td", { class: "num" }, count(pool.runners.filter(runner => runner.status === "Up").length)),
  h("td", { class: "num" }, count(pool.waiting)));

const runnerColumns = [
  { text: "Runner" }, { text: "Pool" }, { text: "Status" }, { text: "Tasks", num: true, title: "Running tasks / slots" },
  { text: "Platform" }, { text: "Last poll" },
];

const runnerRow = (pool, runner) => h("tr", { key: `${pool.name}/${runner.name}` },
  h("td", {}, h("b", {}, runner.name), runner.address && h("span", { class: "hint", css: { display: "block" } }, runner.address)),
  h("td", {}, pool.name),
  h("td", {}, pill(runner.status)),
  h("td", { class: "num" }, `${count(runner.running)} / ${count(runner.slots)}`),
  h("td", {}, runner.platform),
  h("td", { title: moment(runner.seenAt) }, ago(runner.seenAt)));

export default (root, context) => {
  let cluster = null, pools = [], failure = null;

  const draw = () => {
    const members = cluster?.members ?? [], tasks = members.flatMap(member => member.tasks);
    const runners = pools.flatMap(pool => pool.runners.map(runner => runnerRow(pool, runner)));
    morph(root, [
      head("Cluster", cluster ? plural(members.length, "member") : "Loading"),
      h("div", { class: "stack" },
        failure && fault(failure),
        cluster?.warnings.map(warning => h("div", { class: "fault warn", role: "alert" }, h("strong", {}, warning))),
        members.length > 0 && h("div", { class: "card" }, table("Members", columns, members.map(row))),
        tasks.length > 0 && card("Running tasks", count(tasks.length), memberTasks("Running tasks", tasks, true)),
        pools.length > 0 && card("Pools", count(pools.length), table("Pools", poolColumns, pools.map(poolRow))),
        runners.length > 0 && card("Runners", count(runners.length), table("Runners", runnerColumns, runners)),
        cluster && members.length + pools.length === 0 && h("div", { class: "card" }, empty("cluster", "This app is not a cluster",
          "To spread work over your own machines, give them the same AzureWebJobsStorage and start each with:",
          h("pre", { class: "text" }, "pipeline serve --cluster")))),
    ]);
  };

  context.every(2000, async () => {
    try {
      [cluster, pools] = await Promise.all(["api/cluster", "api/pools"].map(path => call(path, { signal: context.signal })));
      failure = null;
    } catch (error) {
      if (error.name === "AbortError") throw error;
      failure = error.status ? error : null;
    }
    draw();
  });
  draw();
};
