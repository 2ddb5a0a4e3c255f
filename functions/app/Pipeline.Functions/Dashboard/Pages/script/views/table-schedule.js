// Sets the times at which a materialized view is refreshed, or a table is loaded.

import { call, path } from "../api.js";
import { identifier, scheduleClause } from "../parts/catalog.js";
import { jobForm, shellWord, slug } from "../parts/job-form.js";

export default async (root, context, { query }) => {
  const table = query.get("table") ?? "";
  const current = (await call("api/schedules", { signal: context.signal })).schedules.find(one => one.table === table);
  const values = { cron: current?.schedule ?? "0 6 * * *", zone: current?.timeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone };

  jobForm(root, context, {
    title: `Schedule ${table}`, sub: "A cron expression has the minute, hour, day, month and weekday.", action: "Save schedule", values,
    after: `#/datasets/${path(table)}`,
    fields: form => [form.text("cron", "Cron expression"), form.text("zone", "Time zone")],
    steps: () => {
      const statement = `alter table ${identifier(table)} set ${scheduleClause(values.cron, values.zone)}`;
      return [{ spec: { kind: "batch", name: slug(table), query: statement }, command: `pipeline query ${shellWord(statement)}` }];
    },
  });
};
