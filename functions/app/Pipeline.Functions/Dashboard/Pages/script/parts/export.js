// The file of a COPY TO, by its lineage node.

import { call, path, save } from "../api.js";
import { h } from "../dom.js";
import { act, card, pill } from "./common.js";

/** Whether a node is an exported file, rather than a database table, a webhook or a file that is only read. */
export const isFile = node => Boolean(node?.file);

const fetchFile = ({ jobId, artifact }) => call(`api/jobs/${path(jobId, "artifacts", artifact)}`, { as: "blob" });

// A later job may have exported the file again since the page has read the lineage.
const fetchLatest = async ({ id, download }) => {
  try {
    return await fetchFile(download);
  } catch (error) {
    const latest = error.status === 409 && (await call("api/lineage")).nodes.find(node => node.id === id)?.download;
    if (!latest) throw error;
    return fetchFile(latest);
  }
};

const downloadButton = (node, fetchOne) => Boolean(node.download) && h("button", {
  type: "button", "aria-label": `Download ${node.name}`, onclick: act(async () => save(node.download.artifact, await fetchOne())),
}, "Download");

/** The button that saves a node's file; false for a node without a download. */
export const exportDownload = node => downloadButton(node, () => fetchLatest(node));

/** Whether a job is a completed COPY TO, whose result only counts the file's rows and bytes. */
export const isExport = job => job.output?.isExport === true;

/** The node of a job's file; null if a later job has written the file, or the job is too old for the lineage. */
export const loadExport = async (jobId, signal) => (await call("api/lineage", { signal })).nodes
  .find(node => isFile(node) && (node.download?.jobId ?? node.jobId) === jobId) ?? null;

/** The file on its job's page. Only that job's version is offered. */
export const exportCard = node => card("Exported file", null, h("div", { class: "body plan" }, node
  ? [h("p", { class: "actions" }, pill(node.state), h("a", { href: `#/lineage/${path(node.id)}` }, node.name),
      downloadButton(node, () => fetchFile(node.download))),
    node.detail && h("p", { class: "hint" }, node.detail)]
  : h("p", { class: "hint" }, "A later job has written the file, or this job is too old for the ", h("a", { href: "#/lineage" }, "lineage"),
    ".")));
