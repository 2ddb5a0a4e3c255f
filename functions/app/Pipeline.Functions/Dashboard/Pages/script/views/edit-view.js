// Edits the whole statement that defines a view, so that its checks and options stay unless the user removes them.

import { path } from "../api.js";
import { aliasesOf, catalogEntry, definitionOf } from "../parts/catalog.js";
import { jobForm, shellWord, slug, submitStep } from "../parts/job-form.js";

export default async (root, context, { query }) => {
  const name = query.get("view") ?? "";
  const entry = await catalogEntry(name, context.signal);
  if (!entry?.query) throw new Error(entry?.fault ?? `'${name}' is not a view.`);
  const script = await definitionOf(entry, context.signal);
  // The statements that follow the query set what a replaced view keeps anyway, such as comments.
  const start = script.indexOf(`${entry.query};`);
  if (start < 0) throw new Error(`'${name}' has just been changed. Reload the page.`);
  const values = { statement: script.slice(0, start).replace(/^CREATE /, "CREATE OR REPLACE ") + entry.query };

  jobForm(root, context, {
    title: `Edit ${name}`, sub: "Its comments, grants and schedule stay as they are.", action: "Save view", values,
    after: `#/datasets/${path(name)}`,
    fields: form => [form.lines("statement", "Statement", 18)],
    steps: () => {
      const statement = values.statement.trim();
      if (!statement) return null;
      const spec = { kind: "batch", name: slug(name), query: statement }, aliases = aliasesOf(entry);
      if (aliases.length > 0) return [submitStep({ ...spec, tables: Object.fromEntries(aliases) })];
      return [{ spec, command: `pipeline query ${shellWord(statement)}` }];
    },
  });
};
