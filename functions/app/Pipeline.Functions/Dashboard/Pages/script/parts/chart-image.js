// Copies a chart from the page into a PNG: its SVG, and the bars, legend and text around that.

import { h } from "../dom.js";

const SCALE = 2, MARGIN = 16;
const STYLES = ["fill", "stroke", "stroke-width", "stroke-opacity", "stroke-linecap", "stroke-linejoin", "font-size", "font-family"];

// An image has no access to the page's style sheet.
const imageOf = async svg => {
  const copy = svg.cloneNode(true), copies = copy.querySelectorAll("*");
  for (const [i, element] of svg.querySelectorAll("*").entries()) {
    const style = getComputedStyle(element);
    for (const name of STYLES) copies[i].setAttribute(name, style.getPropertyValue(name));
    copies[i].removeAttribute("style");
  }
  const image = h("img", { src: `data:image/svg+xml,${encodeURIComponent(new XMLSerializer().serializeToString(copy))}` });
  await image.decode();
  return image;
};

// Word by word, so that lines break where the page has broken them.
const paintText = (context, root) => {
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT), range = new Range();
  context.textBaseline = "middle";
  for (let node = walker.nextNode(); node; node = walker.nextNode()) {
    if (node.parentElement.closest("svg, .tip")) continue;
    const { fontWeight, fontSize, fontFamily, color } = getComputedStyle(node.parentElement);
    context.font = `${fontWeight} ${fontSize} ${fontFamily}`;
    context.fillStyle = color;
    for (const { 0: word, index } of node.data.matchAll(/\S+/g)) {
      range.setStart(node, index);
      range.setEnd(node, index + word.length);
      const { x, y, width, height } = range.getBoundingClientRect();
      context.fillText(word, x, y + height / 2, width);
    }
  }
};

/** The PNG of an element in a card, with warnings below it. */
export const chartImage = async (root, warnings) => {
  const svg = root.querySelector("svg"), image = svg && await imageOf(svg);
  const notes = root.appendChild(h("div", {}, warnings.map(warning => h("p", {}, warning))));
  const frame = root.getBoundingClientRect();
  const canvas = new OffscreenCanvas((frame.width + 2 * MARGIN) * SCALE, (frame.height + 2 * MARGIN) * SCALE);
  const context = canvas.getContext("2d");
  const boxOf = element => ["x", "y", "width", "height"].map(side => element.getBoundingClientRect()[side]);
  context.fillStyle = getComputedStyle(root.closest(".card")).backgroundColor;
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.scale(SCALE, SCALE);
  context.translate(MARGIN - frame.x, MARGIN - frame.y);
  if (image) context.drawImage(image, ...boxOf(svg));
  for (const bar of root.querySelectorAll(".bar-list i, .legend i")) {
    context.fillStyle = getComputedStyle(bar).backgroundColor;
    context.fillRect(...boxOf(bar));
  }
  paintText(context, root);
  notes.remove();
  return canvas.convertToBlob();
};
