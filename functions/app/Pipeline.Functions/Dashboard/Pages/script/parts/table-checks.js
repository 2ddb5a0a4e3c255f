// The constraints and checks of a table, each with its last result.

import { h } from "../dom.js";
import { plural } from "../format.js";
import { card, recordTable } from "./common.js";

const ACTION = /\s+on\s+violation\s+(fail|warn|quarantine)\s*$/i;
const EFFECTS = { fail: "the write is rejected", warn: "the rows are written", quarantine: "the rows are set aside" };

const verdict = (tone, text) => h("span", { class: `pill ${tone}` }, text);

// A rejected write stores no result, so only its job's error names the check.
const resultOf = ({ check, violations }, node) => {
  if (node?.state === "Failed" && node.detail?.includes(`'${check}'`)) return verdict("bad", "Rejected the last write");
  if (violations === undefined) return verdict("", "No result yet");
  return violations > 0 ? verdict("degraded", plural(violations, "violation")) : verdict("good", "Passed");
};

const checksOf = ({ dataset, entry }) => {
  const results = entry?.checkResults ?? [];
  const declared = (entry?.refreshChecks ?? [])
    .map(text => ({ check: text.replace(ACTION, ""), action: ACTION.exec(text)?.[1].toLowerCase() ?? "fail" }));
  // No row that breaks a constraint is ever stored.
  const constraints = (dataset?.constraints ?? []).map(check => ({ check, action: "fail", violations: 0 }));
  return [...constraints, ...results, ...declared.filter(one => !results.some(result => result.check === one.check))];
};

export const checksCard = data => {
  const checks = checksOf(data);
  return checks.length > 0 && card("Checks", null,
    recordTable("Checks", [{ text: "Check" }, { text: "Last result" }, { text: "On a violation" }], checks.map(one =>
      h("tr", { key: one.check }, h("td", { class: "mono name rest" }, one.check), h("td", {}, resultOf(one, data.node)),
        h("td", { class: "keep" }, EFFECTS[one.action])))));
};
