// Photos: in the rows of a table, as a training's mistakes, and as the input of a model.

import { call, path } from "../api.js";
import { h } from "../dom.js";
import { bytes, plural } from "../format.js";
import { card } from "./common.js";

/** How many photos a gallery adds at a time. */
export const GALLERY_PAGE = 200;
const MAX_CAPTIONS = 4, SHORT_BLOB = 88;
// How the formats that browsers show begin, in base64. SVG is left out, as it is a document.
const FORMATS = [["/9j/", "jpeg"], ["iVBORw0KGgo", "png"], ["R0lGOD", "gif"], ["UklGR", "webp"], ["Qk", "bmp"]];

/** The address of a photo in base64; undefined if the bytes are none. */
export const photoSource = value => {
  if (typeof value !== "string" || value.length <= SHORT_BLOB) return undefined;
  const [, format] = FORMATS.find(([start]) => value.startsWith(start)) ?? [];
  // Sound and video begin as WebP does, and two letters are too few to tell a bitmap.
  const start = format && atob(value.slice(0, 16));
  if ((format === "webp" && !start.endsWith("WEBP")) || (format === "bmp" && start.slice(6, 10) !== "\0\0\0\0")) return undefined;
  return format && `data:image/${format};base64,${value}`;
};

/** A BLOB in words: its base64 if that is short, as of a hash, and otherwise its size. */
export const blobText = value => value.length <= SHORT_BLOB ? value : bytes(value.replace(/=+$/, "").length * 3 >> 2);

/** The index of the first column with photos; -1 if there is none. */
export const photoColumn = ({ columns, rows }) =>
  columns.findIndex((column, i) => column.type === "BLOB" && rows.some(row => photoSource(row[i])));

const gallery = (label, figures) => h("ul", { class: "body photos", "aria-label": label }, figures);

const figure = (source, name, ...captions) => h("li", {},
  h("figure", {}, source ? h("img", { src: source, alt: name, loading: "lazy" }) : h("span", { class: "no-photo" }, "No preview"),
    h("figcaption", {}, captions)));

/** The first `shown` rows as their photos, each above its first other values. `showMore` is null after the last row. */
export const photosOfRows = (label, { columns, rows }, index, shown, showMore) => {
  const others = columns.map((column, i) => [column, i]).filter(([column]) => column.type !== "BLOB").slice(0, MAX_CAPTIONS);
  return h("div", { key: "photos", class: "scroll tall", tabindex: 0, role: "region", "aria-label": label },
    gallery("Photos", rows.slice(0, shown).map((row, number) => figure(photoSource(row[index]), `Photo of row ${number + 1}`,
      others.map(([{ name }, i]) => h("span", { title: `${name}: ${row[i]}` }, String(row[i])))))),
    showMore && h("p", { class: "body" }, h("button", { type: "button", onclick: showMore }, "Show more photos")));
};

/** The worst mistakes of a training; null if it has none, or its job is gone or not the user's to see. */
export const loadMistakes = (jobId, signal) => call(`api/jobs/${path(jobId)}/artifacts/misread.json`, { signal })
  .catch(error => error.status ? null : Promise.reject(error));

export const mistakesCard = mistakes => mistakes && h("div", { key: "mistakes" },
  card("Worst mistakes", `${plural(mistakes.length, "validation photo")}, the surest first`,
    gallery("Worst mistakes", mistakes.map(({ file, actual, predicted, image }) =>
      figure(`data:image/png;base64,${image}`, `${actual}, taken for ${predicted}`,
        h("span", {}, h("b", {}, actual), " taken for ", h("b", {}, predicted)),
            file && h("span", { class: "mono", title: file }, file))))));

const base64Of = file => new Promise((resolve, reject) => {
  const reader = new FileReader();
  reader.onload = () => resolve(reader.result.slice(reader.result.indexOf(",") + 1));
  reader.onerror = () => reject(new Error(`Cannot read ${file.name}.`));
  reader.readAsDataURL(file);
});

/** A place to drop a photo. `chosen` gets `{ name, base64 }`, and `photo` is the one to show. */
export const photoDrop = (photo, chosen, failed) => {
  const take = file => file && base64Of(file).then(base64 => chosen({ name: file.name, base64 }), failed);
  const mark = isOver => event => { event.preventDefault(); event.currentTarget.classList.toggle("over", isOver); };
  return h("div", { class: "drop", key: "photo", ondragover: mark(true), ondragleave: mark(false), ondrop: event => {
    mark(false)(event);
    take(event.dataTransfer.files[0]);
  } },
  photo && photoSource(photo.base64) && h("img", { key: photo.name, class: "dropped", src: photoSource(photo.base64), alt: photo.name }),
  h("p", { key: "text" }, photo ? photo.name : "Drop a photo here."),
  h("button", { key: "choose", type: "button", onclick: event => event.currentTarget.nextSibling.click() }, "Choose a photo"),
  h("input", { key: "file", type: "file", accept: "image/*", hidden: true, "aria-label": "Photo", onchange: event => {
    take(event.target.files[0]);
    event.target.value = "";
  } }));
};
