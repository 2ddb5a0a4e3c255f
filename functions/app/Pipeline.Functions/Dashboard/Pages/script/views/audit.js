// Who did what with which data, newest first, and whether the log is whole.

import { call } from "../api.js";
import { h, morph } from "../dom.js";
import { ago, moment, plural } from "../format.js";
import { act, card, empty, fault, head, table } from "../parts/common.js";

const PAGE = 200;

// The log's own words are for programs.
const words = { admit: "start", "sign-in": "sign in" };

const action = entry => `${entry.action ?? words[entry.what] ?? entry.what}${entry.allowed ? "" : entry.rule === "rejected" ? " rejected" : " denied"}`;

const data = ({ subjects, reads = [], writes = [], destinations = [] }) =>
  writes.length + destinations.length === 0 ? subjects.join(", ") : `${reads.join(", ")} → ${[...writes, ...destinations].join(", ")}`;

export default (root, context) => {
  let records = null, before = null, broken = null, failure = null, wanted = "";

  const ask = from => call(`api/audit?top=${PAGE}${from ? `&before=${from}` : ""}`, { signal: context.signal });
  const isWanted = record => {
    const { entry } = record;
    return [entry.who, entry.for, entry.what, entry.detail, entry.rule, action(entry), data(entry)]
      .some(text => text?.toLowerCase().includes(wanted));
  };

  const more = act(async () => {
    const page = await ask(before);
    [records, before, broken] = [[...records, ...page.records], page.before ?? null, broken ?? page.broken ?? null];
    draw();
  });

  const draw = () => {
    const shown = records?.filter(isWanted) ?? [];
    morph(root, [
      head("Audit", records ? broken ? null : `${plural(records.length, "record")} shown, none modified or missing` : "Loading"),
      h("div", { class: "stack" },
        failure && fault(failure),
        broken && fault(new Error(`Record ${broken} is missing or was modified. 'pipeline audit verify' checks the whole log.`)),
        records?.length === 0 && h("div", { class: "card" }, empty("audit", "No records yet", "Jobs, exports, changes and sign-ins are recorded here.")),
        records?.length > 0 && card("Records", null,
          h("div", { class: "body field" }, h("label", { for: "wanted" }, "Search these records"),
            h("input", { id: "wanted", type: "search", value: wanted, placeholder: "user, dataset, denied …", oninput: event => { wanted = event.target.value.trim().toLowerCase(); draw(); } })),
          table("Audit log records", [{ text: "Time" }, { text: "User" }, { text: "Action" }, { text: "Data" }, { text: "Details" }], shown.map(({ number, at, entry }) => h("tr", { key: number },
            h("td", { title: moment(at), css: { whiteSpace: "nowrap" } }, ago(at)), h("td", {}, entry.who),
            h("td", {}, h("span", { class: `pill ${entry.allowed ? "" : "bad"}` }, action(entry))),
            h("td", {}, data(entry)), h("td", {}, entry.rule && h("code", {}, entry.rule), entry.rule && " ", entry.detail)))),
          before && h("div", { class: "body" }, h("button", { type: "button", onclick: more }, "Load older records")))),
    ]);
  };

  context.every(5000, async () => {
    // Each denied request adds a record.
    if (failure?.status === 403) return;
    try {
      const page = await ask();
      // Those that were fetched further down stay.
      const oldest = page.records.at(-1)?.number ?? 0;
      before = records?.length > PAGE ? before : page.before ?? null;
      records = [...page.records, ...(records ?? []).filter(record => record.number < oldest)];
      [broken, failure] = [page.broken ?? broken, null];
    } catch (error) {
      if (error.name === "AbortError") throw error;
      failure = error.status ? error : null;
    }
    draw();
  });
  draw();
};
