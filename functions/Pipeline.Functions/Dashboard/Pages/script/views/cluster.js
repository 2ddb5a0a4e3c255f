// The members of the cluster, and what they run now.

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

export default (root, context) => {
  let cluster = null, failure = null;

  const draw = () => {
    const members = cluster?.members ?? [], tasks = members.flatMap(member => member.tasks);
    morph(root, [
      head("Cluster", cluster ? plural(members.length, "member") : "Loading"),
      h("div", { class: "stack" },
        failure && fault(failure),
        cluster?.warnings.map(warning => h("div", { class: "fault warn", role: "alert" }, h("strong", {}, warning))),
        members.length > 0 && h("div", { class: "card" }, table("Members", columns, members.map(row))),
        tasks.length > 0 && card("Running tasks", count(tasks.length), memberTasks("Running tasks", tasks, true)),
        cluster && members.length === 0 && h("div", { class: "card" }, empty("cluster", "This app is not a cluster",
          "To spread work over your own machines, give them the same AzureWebJobsStorage and start each with:",
          h("pre", { class: "text" }, "pipeline serve --cluster")))),
    ]);
  };

  context.every(2000, async () => {
    try {
      cluster = await call("api/cluster", { signal: context.signal });
      failure = null;
    } catch (error) {
      if (error.name === "AbortError") throw error;
      failure = error.status ? error : null;
    }
    draw();
  });
  draw();
};
