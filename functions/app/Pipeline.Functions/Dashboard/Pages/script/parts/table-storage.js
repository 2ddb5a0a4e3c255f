// What a table stores: its partitions, files and versions.

import { h } from "../dom.js";
import { ago, bytes, count, moment, plural } from "../format.js";
import { bar, card, table, tabs } from "./common.js";

export const MAX_FILES = 1000, MAX_VERSIONS = 20;
const MAX_UNLOADED = 20;

const numberHeads = (...texts) => texts.map(text => ({ text, num: true }));
const numberCells = (...texts) => texts.map(text => h("td", { class: "num keep" }, text));
const timeCell = time => h("td", { class: "keep", title: moment(time) }, ago(time));
const total = (files, field) => files.reduce((sum, file) => sum + file[field], 0);
const partitionOf = file => Object.entries(file.partition).map(([key, value]) => `${key}=${value ?? "null"}`).join("/") || "all rows";

const partitionsTable = files => {
  const groups = [...Map.groupBy(files, partitionOf)], largest = Math.max(1, ...groups.map(([, own]) => total(own, "bytes")));
  return table("Partitions", [{ text: "Partition" }, ...numberHeads("Files", "Rows", "Size"), { text: "Share" }],
    groups.map(([name, own]) => h("tr", { key: name }, h("td", { class: "mono name" }, name),
      numberCells(count(own.length), count(total(own, "rows")), bytes(total(own, "bytes"))),
      h("td", {}, bar(total(own, "bytes") / largest, "", `Size of ${name}`)))), "sticky tall");
};

const filesTable = files => table("Files", [{ text: "File" }, ...numberHeads("Row groups", "Rows", "Size"), { text: "Written" }],
  files.map(file => h("tr", { key: file.path }, h("td", { class: "mono name" }, file.path),
    numberCells(count(file.rowGroups), count(file.rows), bytes(file.bytes)), timeCell(file.modifiedAt))), "sticky tall");

/** `by` is "Partitions" or "Files". */
export const filesCard = (files, by, choose) => card(by, tabs("Show by", [["Partitions", "Partitions"], ["Files", "Files"]], by, choose),
  by === "Files" ? filesTable(files) : partitionsTable(files),
  files.length === MAX_FILES && h("p", { class: "body hint" }, `The first ${count(MAX_FILES)} files.`));

/** The files that were copied into a dataset's folder and have not become rows. */
export const unloadedCard = ({ unloaded, unloadedCount }) => card("Files that are not loaded", plural(unloadedCount, "file"),
  h("ul", { class: "body plan", "aria-label": "Files that are not loaded" }, unloaded.slice(0, MAX_UNLOADED).map(file =>
    h("li", { class: "fault warn", key: file.path },
      h("p", {}, h("strong", { class: "mono" }, file.path), " ", h("span", { title: moment(file.since) }, ago(file.since))),
      h("p", {}, file.reason), h("p", {}, file.remedy)))),
  unloadedCount > MAX_UNLOADED && h("p", { class: "body hint" }, `The first ${MAX_UNLOADED}. The command "datasets" lists more.`));

export const historyCard = versions => card("History", versions.length === MAX_VERSIONS && `the last ${MAX_VERSIONS} versions`,
  table("Versions",
    [...numberHeads("Version"), { text: "Created" }, { text: "Operation" }, { text: "User" },
      ...numberHeads("Rows added", "Files added", "Files removed")],
    versions.map(one => h("tr", { key: one.version }, numberCells(one.version), timeCell(one.at), h("td", {}, one.operation.toLowerCase()),
      h("td", { class: "name" }, one.user ?? "–"), numberCells(count(one.rowsAdded), count(one.filesAdded), count(one.filesRemoved)))),
    "sticky tall"));
