// Saves a query on the server, as a view or as a materialized view with a schedule.

import { scheduleClause } from "../parts/catalog.js";
import { queryDraft } from "../parts/draft.js";
import { jobForm, shellWord, slug } from "../parts/job-form.js";
import { quoted } from "../parts/sql.js";

const kinds = [["view", "View: runs the query whenever it is read"], ["materialized view", "Materialized view: stores the rows"]];
const times = [["", "By hand"], ["0 * * * *", "Every hour"], ["0 6 * * *", "Every day at 06:00"], ["cron", "By a cron expression"]];

export default (root, context) => {
  const values = { name: "", kind: "view", query: queryDraft.get() ?? "", replaces: false, times: "", cron: "*/15 * * * *" };
  const isStored = () => values.kind !== "view";

  jobForm(root, context, {
    title: "Save as view", sub: "Other queries, people and tools can then read it by its name.", action: "Save view", values,
    after: "#/lineage",
    fields: form => [
      form.text("name", "Name"), form.lines("query", "Query"), form.choice("kind", "Kind", kinds),
      isStored() && form.choice("times", "Refresh", times),
      isStored() && values.times === "cron" && form.text("cron", "Cron expression"),
      form.flag("replaces", "Replace a view of this name"),
    ],
    steps: () => {
      const [name, select] = [values.name.trim(), values.query.trim().replace(/;$/, "")];
      if (!name || !select) return null;
      const cron = isStored() && (values.times === "cron" ? values.cron : values.times);
      const schedule = cron ? ` ${scheduleClause(cron, Intl.DateTimeFormat().resolvedOptions().timeZone)}` : "";
      const query = `create ${values.replaces ? "or replace " : ""}${values.kind} ${quoted(name)}${schedule} as ${select}`;
      return [{ spec: { kind: "batch", name: slug(name), query }, command: `pipeline query ${shellWord(query)}` }];
    },
  });
};
