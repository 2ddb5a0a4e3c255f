// Files into a dataset: dropped or chosen, looked at, then sent one after another, and closed at the end.

import { call, path } from "../api.js";
import { h } from "../dom.js";
import { bytes, count, plural } from "../format.js";
import { bar, toast } from "./common.js";
import { filePreview, said } from "./preview.js";
import { sha256 } from "./sha256.js";

// A larger file goes in parts. A browser declares the length of a body, so the Functions host buffers it at four times its size.
const PART = 8 << 20;
const tables = /\.(parquet|csv|tsv|tab|psv|json|jsonl|ndjson|avro|xlsx|xls|xlsb|arrow|feather|ipc)(\.(gz|zst|zip))?$|\.zip$/i;

const SAME_NAME = { "": "stop, if its content differs", append: "keep its rows, and add these", overwriteRows: "replace its rows" };

// Where the app names options of the command line, the form has controls.
const withControls = message => message
  .replace(/To keep those rows and add the new ones, use --append\.( To replace them.*)?/, "Choose above what happens to those rows.")
  .replace(", and use --overwrite", ", and choose to replace its rows")
  .replace(/Delete it\. To count its rows again, use --allow-duplicates.*/, "To count its rows again, allow duplicates above.");

// A folder that is dropped is read to its leaves; its own name is the dataset's, so it is left out of the paths.
const leaves = async (entry, folder = "") => {
  if (entry.isFile) return [{ path: folder + entry.name, file: await new Promise((resolve, reject) => entry.file(resolve, reject)) }];
  const reader = entry.createReader(), found = [];
  for (let batch; (batch = await new Promise((resolve, reject) => reader.readEntries(resolve, reject))).length > 0;) found.push(...batch);
  return (await Promise.all(found.map(child => leaves(child, child.isFile ? folder : `${folder}${child.name}/`)))).flat();
};

// Goes on where an earlier attempt has ended; `progress` is told how much has arrived.
const sendFile = async (dataset, where, file, parameters, progress) => {
  const address = `api/datasets/${path(dataset)}`, put = (to, body) => call(`${address}/${to}`, { method: "PUT", body });
  if (file.size > PART) {
    const sum = await sha256(file);
    for (let { length } = await call(`${address}/parts/${sum}`); length < file.size; length = Math.min(file.size, length + PART)) {
      progress(length);
      await put(`parts/${sum}/${length}`, file.slice(length, length + PART));
    }
    parameters.set("sha256", sum);
  }
  return put(`files/${path(...where.split("/"))}?${parameters}`, file.size > PART ? undefined : file);
};

// A name that a query can use as it is.
const nameFor = file => file.replace(/\.[^/]*$/, "").toLowerCase().replaceAll(/[^\p{L}\p{N}]+/gu, "_").replaceAll(/^_+|_+$/g, "");

/** A place to drop tables. They go to `dataset`, or to one that the person names; `done` is called after an upload. */
export const dropPlace = ({ dataset, names = () => [], draw, done, signal }) => {
  const state = { files: [], preview: null, name: "", busy: null, fault: null, isOver: false, sameName: "", repeats: false, notes: [] };

  const take = (files, name) => {
    const wanted = files.filter(one => tables.test(one.path)).sort((a, b) => a.path < b.path ? -1 : 1);
    state.fault = wanted.length === 0 ? "No Parquet, CSV, JSON, Avro, Excel or Arrow files found." : null;
    if (!state.fault) Object.assign(state, { files: wanted, name: dataset ?? nameFor(name), preview: filePreview(wanted[0].path, wanted[0].file, draw, signal) });
    draw();
  };
  const leave = () => Object.assign(state, { files: [], preview: null, fault: null, sameName: "", repeats: false, notes: [] });

  // An upload goes on when its view is left, and the browser asks before it closes the page.
  const send = async () => {
    const sending = new AbortController();
    addEventListener("beforeunload", event => event.preventDefault(), { signal: sending.signal });
    const { files, name } = state, total = files.reduce((sum, { file }) => sum + file.size, 0);
    const upload = [...crypto.getRandomValues(new Uint8Array(6))].map(byte => byte.toString(16).padStart(2, "0")).join("");
    // A browser does not tell a file's folder, so other content under a known name always needs a choice.
    const terms = new URLSearchParams({ upload, folder: upload, allowDuplicates: Number(state.repeats) });
    if (state.sameName) terms.set(state.sameName, 1);
    const parameters = [...state.preview.parameters(), ...terms];
    const notes = [];
    let sent = 0;
    state.fault = null;
    try {
      for (const { path: where, file } of files) {
        const show = now => { state.busy = { file: where, share: total ? (sent + now) / total : 0 }; if (!signal.aborted) draw(); };
        show(0);
        const { hint } = await sendFile(name, where, file, new URLSearchParams(parameters), show);
        // The preview has shown that of the first file.
        if (hint && hint !== state.preview.hint()) notes.push(`${where}: ${hint}`);
        sent += file.size;
      }
      const closed = await call(`api/datasets/${path(name)}/complete?${terms}`, { method: "POST" });
      const { rowsAdded, rowsRemoved, warnings = [] } = closed.upload ?? {};
      const rows = closed.upload ? ` Added ${plural(rowsAdded, "row")} and removed ${count(rowsRemoved)}.` : "";
      toast(`${plural(files.length, "file")}, ${bytes(total)}, uploaded to ${name}.${rows}`);
      leave();
      state.notes = [...notes, ...warnings];
      if (signal.aborted) return state.notes.forEach(note => toast(note));
      // Of large texts, a job makes rows.
      if (closed.kind) location.hash = `#/jobs/${path(closed.id)}`;
      else if (dataset || state.notes.length === 0) done(name);
    } catch (error) {
      if (signal.aborted) return toast(`The upload to ${name} has failed. ${said(error.message)}`, true);
      state.fault = withControls(said(error.message));
    } finally {
      state.busy = null;
      sending.abort();
    }
    draw();
  };

  const input = h("input", { type: "file", multiple: true, class: "visually-hidden", tabindex: -1, "aria-hidden": "true", onchange: event => {
    const files = [...event.target.files];
    // The same file can be chosen once more.
    event.target.value = "";
    take(files.map(file => ({ path: file.name, file })), files[0]?.name ?? "");
  } });

  // Wherever on the page it is dropped: a browser would leave the page to open the file.
  const over = isOver => { if (state.isOver !== isOver) { state.isOver = isOver; draw(); } };
  const hasFiles = event => event.dataTransfer.types.includes("Files");
  addEventListener("dragover", event => { if (hasFiles(event)) { event.preventDefault(); over(true); } }, { signal });
  addEventListener("dragleave", event => { if (!event.relatedTarget) over(false); }, { signal });
  addEventListener("drop", async event => {
    if (!hasFiles(event)) return;
    event.preventDefault();
    over(false);
    if (state.busy) return;
    const entries = [...event.dataTransfer.items].map(item => item.webkitGetAsEntry?.()).filter(Boolean), files = [...event.dataTransfer.files];
    take(entries.length ? (await Promise.all(entries.map(entry => leaves(entry)))).flat() : files.map(file => ({ path: file.name, file })), (entries[0] ?? files[0])?.name ?? "");
  }, { signal });

  const waiting = () => h("div", { class: `drop ${state.isOver ? "over" : ""}`, key: "drop" },
    h("p", {}, "Drop CSV, JSON, Excel, Arrow or Parquet files here, or a folder with ", h("code", {}, "key=value"), " subfolders."),
    h("button", { type: "button", onclick: () => input.click() }, "Choose files"));

  const looking = () => h("form", { class: "stack", key: "look", onsubmit: event => { event.preventDefault(); send(); } },
    h("p", {}, h("b", {}, state.files[0].path), ` · ${bytes(state.files[0].file.size)}`, state.files.length > 1 && `, and ${plural(state.files.length - 1, "more file")} that will be read in the same way`),
    state.preview.nodes(),
    h("div", { class: "bar" },
      !dataset && h("div", { class: "field grow" }, h("label", { for: "dataset-name" }, "Dataset"),
        h("input", { id: "dataset-name", value: state.name, required: true, autocomplete: "off", spellcheck: "false", oninput: event => { state.name = event.target.value.trim(); draw(); } })),
      h("button", { type: "submit", class: "primary" }, "Upload"), h("button", { type: "button", onclick: () => { leave(); draw(); } }, "Cancel")),
    !dataset && names().includes(state.name) && h("p", { class: "hint" }, `${state.name} already exists, and gains these rows.`),
    (dataset || names().includes(state.name)) && h("div", { class: "field" }, h("label", { for: "same-name" }, "If a file has this name"),
      h("select", { id: "same-name", onchange: event => { state.sameName = event.target.value; draw(); } },
        Object.entries(SAME_NAME).map(([value, text]) => h("option", { value, selected: value === state.sameName }, text)))),
    (dataset || names().includes(state.name) || state.files.length > 1) && h("label", { class: "check" },
      h("input", { type: "checkbox", checked: state.repeats, onchange: event => { state.repeats = event.target.checked; draw(); } }),
      "Allow duplicates: add a file although another has the same content"));

  const report = () => h("div", { key: "notes", role: "status" },
    h("p", {}, "Uploaded to ", h("a", { href: `#/datasets/${path(state.name)}` }, state.name), ", with these notes:"),
    state.notes.map(note => h("p", { class: "hint" }, note)));

  return () => h("div", { class: "stack" },
    state.busy ? h("div", { class: "drop", key: "busy" }, h("p", {}, `Uploading ${state.busy.file}`), bar(state.busy.share, "", "Upload")) : state.preview ? looking() : waiting(),
    state.notes.length > 0 && !state.preview && report(),
    state.fault && h("p", { class: "fault", role: "alert" }, state.fault));
};
