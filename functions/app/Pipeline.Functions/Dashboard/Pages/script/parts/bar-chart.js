// Bar charts and histograms.

import { h, s } from "../dom.js";
import { count, measure } from "../format.js";
import { BOTTOM, LETTER, RIGHT, TOP, colour, gridLines, labels, legend, responsive, steps } from "./chart.js";

const MIN_BAR_WIDTH = 4, MAX_BINS = 40, DESCRIBED = 12;

const frameOf = (min, max, ticks, width, height) => {
  const texts = labels(ticks), left = 14 + LETTER * Math.max(...texts.map(text => text.length));
  const Y = y => height - BOTTOM - (y - min) / (max - min || 1) * (height - TOP - BOTTOM);
  return {
    left, Y, inner: width - left - RIGHT,
    label: (x, text) => s("text", { x, y: height - 6, "text-anchor": x > width - RIGHT - 1 ? "end" : "middle" }, text),
    svg: (words, axis, marks) => s("svg", { viewBox: `0 0 ${width} ${height}`, width, height, role: "img", "aria-label": words },
      s("g", { class: "axis" }, gridLines(ticks, texts, Y, left, width), axis), marks),
  };
};

const describe = (label, marks) => `${label}: ${marks.slice(0, DESCRIBED).map(mark => mark.text).join(", ")}`;

const barsOf = series => series.flatMap((one, index) => {
  const seen = new Map();
  return one.points.map(([name, value]) => {
    // A category that repeats within a series gets another slot, or one bar would hide the other.
    seen.set(name, (seen.get(name) ?? 0) + 1);
    const text = `${series.length > 1 ? `${one.name}, ` : ""}${name} ${measure(value)}`;
    return { index, name, value, text, slot: `${seen.get(name)} ${name}` };
  });
});

const horizontal = (groups, min, max, words) => {
  const share = value => `${100 * value / (max - min || 1)}%`;
  const line = ({ index, value, text }) => h("div", { title: text },
    h("i", { css: { "margin-left": share(Math.min(0, value) - min), width: share(Math.abs(value)), background: colour(index) } }),
    measure(value));
  return h("div", { class: "bar-list", role: "img", "aria-label": words },
    groups.map(group => [h("span", {}, group[0].name), h("div", {}, group.map(line))]));
};

/**
 * Bars, grouped by category; horizontal if their labels need the room. Series: [{ name, points: [[category, value], …] }].
 * `order` lists the categories.
 */
export const bars = (series, { label, height, order }) => {
  const all = barsOf(series), words = describe(label, all);
  const groups = [...Map.groupBy(all, bar => bar.slot).values()].sort((a, b) => order.indexOf(a[0].name) - order.indexOf(b[0].name));
  const max = Math.max(0, ...all.map(bar => bar.value)), min = Math.min(0, ...all.map(bar => bar.value));
  const needed = Math.max(MIN_BAR_WIDTH * series.length, ...all.map(bar => bar.name.length * LETTER * 1.2 + 4));
  return responsive(Symbol(label), chartWidth => {
    const frame = frameOf(min, max, steps(min, max, 4), chartWidth, height), { left, Y } = frame, step = frame.inner / groups.length;
    const key = series.length > 1 ? legend(series) : "";
    if (step < needed) return [key, horizontal(groups, min, max, words)];
    const gap = Math.min(8 * series.length, step * 0.16), width = (step - 2 * gap) / series.length;
    const marks = groups.map((group, at) => group.map(({ index, value, text }) => s("rect", {
      x: left + at * step + gap + index * width, width, y: Math.min(Y(value), Y(0)),
      height: Math.max(1, Math.abs(Y(value) - Y(0))), rx: Math.min(3, width / 4), css: { fill: colour(index) },
    }, s("title", {}, text))));
    return [frame.svg(words, groups.map((group, at) => frame.label(left + (at + 0.5) * step, group[0].name)), marks), key];
  });
};

// Bins of a round width, each with its lower edge and without its upper one.
const binsOf = (values, isWhole) => {
  const min = values.reduce((a, b) => Math.min(a, b)), max = values.reduce((a, b) => Math.max(a, b));
  const wanted = Math.min(MAX_BINS, Math.ceil(Math.sqrt(values.length)) + 1);
  const rough = Math.max(max / wanted - min / wanted, Math.abs(max) * 1e-12, isWhole ? 1 : 0) || 1;
  const size = [1, 2, 5, 10, 20].map(factor => factor * 10 ** Math.floor(Math.log10(rough))).find(candidate => candidate >= rough);
  // 0.3 / 0.1 is slightly less than 3.
  const rounded = value => Number(value.toPrecision(15)), numberOf = value => Math.floor(rounded(value / size)), first = numberOf(min);
  const edges = Array.from({ length: numberOf(max) - first + 2 }, (_, i) => rounded((first + i) * size));
  return { edges, indexOf: value => numberOf(value) - first };
};

/** Counts the points by their X, with the series stacked. `whole` is whether X has only integers. */
export const histogram = (series, { label, height, whole }) => {
  const { edges, indexOf } = binsOf(series.flatMap(one => one.points.map(([x]) => x)), whole);
  const totals = edges.slice(1).fill(0), blocks = [];
  for (const [index, one] of series.entries()) {
    for (const [bin, { length }] of Map.groupBy(one.points, ([x]) => indexOf(x))) {
      const text = `${series.length > 1 ? `${one.name}, ` : ""}${edges[bin]} to under ${edges[bin + 1]}: ${count(length)}`;
      blocks.push({ index, bin, text, from: totals[bin], to: totals[bin] + length });
      totals[bin] += length;
    }
  }
  const max = Math.max(...totals), words = describe(label, blocks.sort((a, b) => a.bin - b.bin));
  return responsive(Symbol(label), width => {
    const frame = frameOf(0, max, steps(0, max, 4).filter(Number.isInteger), width, height), { left, Y } = frame;
    const step = frame.inner / totals.length, every = Math.ceil(Math.max(...edges.map(edge => `${edge}`.length + 1)) * LETTER * 1.5 / step);
    const marks = blocks.map(({ index, bin, from, to, text }) => s("rect", {
      x: left + bin * step, width: step - 1, y: Y(to), height: Math.max(1, Y(from) - Y(to)), css: { fill: colour(index) },
    }, s("title", {}, text)));
    const axis = edges.map((edge, i) => i % every === 0 && frame.label(left + i * step, edge));
    return [frame.svg(words, axis, marks), series.length > 1 ? legend(series) : ""];
  });
};
