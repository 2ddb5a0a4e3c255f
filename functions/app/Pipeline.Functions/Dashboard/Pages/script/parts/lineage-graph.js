// Draws lineage nodes where dagre places them, in a viewport that pans and zooms.

import { h, morph, s } from "../dom.js";
import { ago } from "../format.js";
import { Graph, layout } from "../vendor/dagre.js";
import { toneOf } from "./common.js";

const WIDTH = 188, HEIGHT = 50, MARGIN = 16, TAIL = 5;
const MIN_ZOOM = 0.05, READABLE_ZOOM = 0.7, MAX_ZOOM = 2, ZOOM_STEP = 1.3;

const arrange = nodes => {
  const graph = new Graph().setGraph({ rankdir: "LR", nodesep: 14, edgesep: 10, ranksep: 64, marginx: MARGIN, marginy: MARGIN });
  for (const { id } of nodes) graph.setNode(id, { width: WIDTH, height: HEIGHT });
  for (const { id, inputs } of nodes) {
    for (const input of inputs.filter(one => one !== id && graph.hasNode(one))) graph.setEdge(input, id, {});
  }
  layout(graph);
  return graph;
};

// An edge crosses a column in the lane that dagre has kept free for it, and bends only between columns. So it touches no other node.
const edgePath = (graph, edge) => {
  const from = graph.node(edge.v), to = graph.node(edge.w), half = Math.sign(to.x - from.x) * WIDTH / 2;
  // Between its ends, the points lie alternately in a gap and in a column.
  const lanes = graph.edge(edge).points.slice(1, -1).filter((_, i) => i % 2 === 1);
  let outline = `M${from.x + half} ${from.y}`, last = from;
  for (const next of [...lanes, to]) {
    const middle = (last.x + next.x) / 2;
    outline += `C${middle} ${last.y} ${middle} ${next.y} ${next.x - half} ${next.y}`;
    if (next !== to) outline += `H${next.x + half}`;
    last = next;
  }
  return outline;
};

const pen = document.createElement("canvas").getContext("2d");
pen.font = "600 13px system-ui, sans-serif";

// Related names often differ only at their end.
const shortened = name => {
  let text = name;
  for (let length = name.length - TAIL; pen.measureText(text).width > WIDTH - 20 && length > 0; length--)
    text = `${name.slice(0, length)}…${name.slice(-TAIL)}`;
  return text;
};

// Files differ in their names, which come after the connection and the folders.
const shortenedPath = whole => {
  let text = whole;
  for (let start = 1; pen.measureText(text).width > WIDTH - 20; start++) text = `…${whole.slice(start)}`;
  return text;
};

const labelOf = node => node.file ? shortenedPath(node.file.path) : shortened(node.name);

const box = (node, { x, y }, isMarked) => {
  const summary = `${node.name}: ${node.kind}, ${node.state}`, transform = `translate(${x - WIDTH / 2} ${y - HEIGHT / 2})`;
  return s("a", { key: node.id, href: `#/lineage/${encodeURIComponent(node.id)}` },
    s("g", { class: `node ${toneOf(node.state)} ${isMarked ? "marked" : ""}`, transform, role: "img", "aria-label": summary },
      s("title", {}, [summary, node.updatedAt && `Updated ${ago(node.updatedAt)}`, node.detail].filter(Boolean).join("\n")),
      s("rect", { class: "box", width: WIDTH, height: HEIGHT, rx: 8 }),
      s("text", { class: "title", x: 10, y: 21 }, labelOf(node)),
      s("text", { class: "count", x: 10, y: 39 }, node.state === "Unknown" ? node.kind : `${node.kind} · ${node.state}`)));
};

const arrow = () => s("defs", {},
  s("marker", { id: "arrow", viewBox: "0 0 8 8", refX: 6, refY: 4, markerWidth: 6, markerHeight: 6, orient: "auto" },
    s("path", { d: "M1 1l5 3-5 3z", fill: "context-stroke" })));

/** A graph. Call `show` once its `root` is in the page; zoom and position last until the nodes or edges change. */
export const lineageGraph = () => {
  const svg = s("svg", {});
  const root = h("div", { class: "dag viewport", keep: true, tabindex: 0, role: "region", "aria-label": "Lineage graph" }, svg);
  let graph = null, structure = "", centred = null, zoom = 1;

  // The point (x, y) of the viewport stays where it is.
  const zoomTo = (wanted, x = root.clientWidth / 2, y = root.clientHeight / 2) => {
    const next = Math.min(MAX_ZOOM, Math.max(MIN_ZOOM, wanted));
    const left = (root.scrollLeft + x) * next / zoom - x, top = (root.scrollTop + y) * next / zoom - y;
    zoom = next;
    svg.setAttribute("width", Math.floor(graph.graph().width * zoom));
    svg.setAttribute("height", Math.floor(graph.graph().height * zoom));
    root.scrollTo(left, top);
  };
  const fittingZoom = () =>
    Math.min(1, root.offsetWidth / graph.graph().width, parseFloat(getComputedStyle(root).maxHeight) / graph.graph().height);
  const centre = ({ x, y }) => root.scrollTo(x * zoom - root.clientWidth / 2, y * zoom - root.clientHeight / 2);

  root.addEventListener("wheel", event => {
    if (!event.ctrlKey && !event.metaKey) return;
    event.preventDefault();
    const { left, top } = root.getBoundingClientRect();
    zoomTo(zoom * ZOOM_STEP ** (-event.deltaY / 100), event.clientX - left, event.clientY - top);
  }, { passive: false });
  svg.addEventListener("pointermove", event => {
    if (event.pointerType === "mouse" && event.buttons === 1) root.scrollBy(-event.movementX, -event.movementY);
  });

  const button = (text, onclick) => h("button", { type: "button", class: "quiet", onclick }, text);
  return {
    root,
    controls: () => h("div", { class: "actions" }, button("Zoom out", () => zoomTo(zoom / ZOOM_STEP)),
      button("Zoom in", () => zoomTo(zoom * ZOOM_STEP)), button("Fit", () => zoomTo(fittingZoom()))),
    /** The nodes whose ids are in `marked` stand out with their edges, and the first of them is scrolled into view. */
    show: (nodes, marked) => {
      const next = JSON.stringify(nodes.map(node => [node.id, node.inputs]));
      if (next !== structure) {
        structure = next;
        centred = null;
        graph = arrange(nodes);
        svg.setAttribute("viewBox", `0 0 ${graph.graph().width} ${graph.graph().height}`);
        zoomTo(Math.max(READABLE_ZOOM, Math.min(1, (root.offsetWidth - MARGIN) / graph.graph().width)), 0, 0);
      }
      const edges = graph.edges().map(edge => s("path", {
        class: marked.has(edge.v) || marked.has(edge.w) ? "edge marked" : "edge", d: edgePath(graph, edge), "marker-end": "url(#arrow)",
      }));
      morph(svg, [arrow(), s("g", {}, edges), nodes.map(node => box(node, graph.node(node.id), marked.has(node.id)))]);
      const first = nodes.find(node => marked.has(node.id))?.id;
      if (first && first !== centred) centre(graph.node(first));
      centred = first;
    },
  };
};
