// A table's delivered files as a grid of folders and days, in which a gap or a rejected file stands out.

import { h } from "../dom.js";
import { count, plural } from "../format.js";
import { act, card } from "./common.js";

const MAX_LISTED = 5;
// A sign tells the states apart without their colours.
const STATES = {
  "loaded": { sign: "", text: "loaded" },
  "gap": { sign: "–", text: "no file" },
  "not loaded": { sign: "×", text: "not loaded" },
  "flagged": { sign: "!", text: "flagged" },
  "waiting": { sign: "…", text: "waiting" },
  "none": { sign: "", text: "nothing delivered" },
};
const BASES =
    { day: "by the day in each file's path", month: "by the month in each file's path", arrival: "by the day of arrival, in UTC" };

const className = state => `delivery ${state.replace(" ", "-")}`;
const folderName = folder => folder.name || "(top folder)";

const describe = (folder, period, { state, files, file }) =>
  `${folderName(folder)}, ${period}: ${STATES[state].text}${file ? `, ${file}` : ""}${files > 1 ? ` and ${count(files - 1)} more` : ""}`;

const heading = (period, index) => {
  const [year, month, day] = period.split("-");
  const startsGroup = index === 0 || (day ?? month) === "01";
  return h("th", { scope: "col", title: period },
    h("span", { class: "group" }, startsGroup && (day ? `${year}-${month}` : year)), day ?? month);
};

const row = (folder, periods) => h("tr", { key: folder.name }, h("th", { scope: "row", title: folder.name }, folderName(folder)),
  folder.cells.map((cell, i) => h("td", { title: [describe(folder, periods[i], cell), cell.notes].filter(Boolean).join("\n") },
    h("span", { class: className(cell.state), "aria-hidden": "true" }, STATES[cell.state].sign),
    h("span", { class: "visually-hidden" }, STATES[cell.state].text))));

// A finger cannot hover, so the latest exceptions are also in words.
const exceptions = ({ periods, folders }) => folders
  .flatMap(folder => folder.cells.map((cell, i) => ({ folder, period: periods[i], cell })))
  .filter(({ cell }) => cell.state !== "loaded" && cell.state !== "none")
  .sort((a, b) => b.period.localeCompare(a.period));

const lines = listed => listed.map(({ folder, period, cell }) => h("li", {}, describe(folder, period, cell)));

/** Whether a table has had enough deliveries for a grid to tell something. */
export const hasDeliveries = view =>
    Boolean(view) && (view.periods.length > 1 || view.folders.length > 1 || Boolean(view.earlier ?? view.later));

/** `show` loads the periods up to a day. */
export const deliveriesCard = (view, show) => {
  const listed = exceptions(view), present = new Set(view.folders.flatMap(folder => folder.cells.map(cell => cell.state)));
  const page = (text, until) => h("button", { type: "button", class: "quiet", disabled: !until, onclick: act(() => show(until)) }, text);
  return card("Deliveries",
    h("div", { class: "actions" }, h("span", { class: "hint" }, BASES[view.basis]),
      (view.earlier ?? view.later) && [page("Earlier", view.earlier), page("Later", view.later)]),
    h("div", { class: "scroll tall deliveries", tabindex: 0, role: "region", "aria-label": "Deliveries" },
      h("table", {}, h("thead", {}, h("tr", {}, h("th", { scope: "col" }, "Folder"), view.periods.map(heading))),
        h("tbody", {}, view.folders.map(folder => row(folder, view.periods))))),
    h("div", { class: "body plan" },
      h("p", { class: "legend" },
          Object.entries(STATES).filter(([state]) => present.has(state) && state !== "none").map(([state, { sign, text }]) =>
        h("span", {}, h("span", { class: className(state), "aria-hidden": "true" }, sign), ` ${text}`))),
      listed.length > 0 && h("ul", { class: "hint", "aria-label": "Exceptions" },
        lines(listed.slice(0, MAX_LISTED))),
      listed.length > MAX_LISTED && h("details", { class: "hint" }, h("summary", {}, `and ${count(listed.length - MAX_LISTED)} more`),
        h("ul", {}, lines(listed.slice(MAX_LISTED)))),
      view.folderCount > view.folders.length
        && h("p", { class: "hint" }, `${count(view.folders.length)} of ${count(view.folderCount)} folders, those with exceptions first.`),
      view.undated > 0 && h("p", { class: "hint" }, `Not shown: ${plural(view.undated, "file")} without a ${view.basis} in the path.`)));
};
