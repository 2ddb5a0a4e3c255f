// A spec to write, check and start: what is wrong is shown at its place while one types.

import { h, morph, stay } from "../dom.js";
import { act, card, fault, head } from "./common.js";
import { locate } from "./pointer.js";

const PAUSE = 500;

/**
 * An editor in a view, beginning with a text (or the promise of one). `what` says what is written: `back` (a link), `title`, `sub`, `action`, `examples`, `draft`,
 * `check(text, signal)`, which gives a plan or throws what is wrong, `start(text)`, which gives false if the person backs out,
 * and how a plan is shown: `summary(plan)`, a sentence, and `plan(plan)`, a card.
 */
export const specEditor = async (root, context, text, what) => {
  const state = { plan: null, faults: null, checking: false, starting: false };
  const editor = h("textarea", { id: "spec", rows: 22, spellcheck: "false", autocapitalize: "off", "aria-describedby": "verdict", oninput: () => later(),
    onkeydown: event => {
      if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) { event.preventDefault(); start(); }
    } });
  const holder = h("div", { keep: true, class: "editor" }, editor);

  let timer = 0, latest = 0;
  const later = () => {
    what.draft.set(editor.value);
    clearTimeout(timer);
    state.checking = true;
    draw();
    timer = setTimeout(check, PAUSE);
  };
  context.signal.addEventListener("abort", () => clearTimeout(timer));

  const check = async () => {
    const turn = ++latest;
    try {
      const plan = await what.check(editor.value, context.signal);
      if (turn === latest) [state.plan, state.faults] = [plan, null];
    } catch (error) {
      if (error.name === "AbortError" || turn !== latest) return;
      [state.plan, state.faults] = [null, error];
    }
    state.checking = false;
    draw();
  };

  const line = offset => editor.value.slice(0, offset).split("\n").length;
  const goTo = pointer => {
    const place = locate(editor.value, pointer);
    if (!place) return;
    editor.focus();
    editor.setSelectionRange(...place);
    editor.scrollTop = Math.max(0, (line(place[0]) - 4) * parseFloat(getComputedStyle(editor).lineHeight));
  };
  const use = spec => {
    editor.value = JSON.stringify(spec, null, 2);
    later();
  };
  const start = async () => {
    if (state.starting) return;
    state.starting = true;
    try {
      if (await what.start(editor.value) !== false) what.draft.forget();
    } catch (error) {
      [state.plan, state.faults] = [null, error];
      draw();
    } finally {
      state.starting = false;
    }
  };

  const verdict = () => {
    if (state.faults && !state.faults.errors?.length) return fault(state.faults);
    if (state.faults) return h("div", { class: "fault", role: "alert" }, h("strong", {}, state.faults.errors.length === 1 ? "1 error" : `${state.faults.errors.length} errors`),
      h("ul", { class: "stack" }, state.faults.errors.map(one => {
        const place = locate(editor.value, one.pointer ?? "");
        return h("li", {}, h("button", { type: "button", class: "quiet", onclick: () => goTo(one.pointer ?? "") }, `${one.pointer || "document"}${place ? ` · line ${line(place[0])}` : ""}`), h("p", {}, one.detail));
      })));
    if (state.plan) return h("p", { class: "hint" }, h("span", { class: "pill good" }, "Valid"), " ", what.summary(state.plan));
    return h("p", { class: "hint" }, "Validated as you type.");
  };

  const draw = () => morph(root, [
    h("p", { class: "crumb" }, what.back),
    head(what.title, what.sub, h("button", { class: "primary", type: "button", disabled: !state.plan || state.checking, onclick: act(start) }, what.action)),
    h("div", { class: "columns" },
      h("div", { class: "half" }, card("Spec", state.checking ? "validating …" : null, h("div", { class: "body stack" },
        h("div", { class: "examples", role: "group", "aria-label": "Examples" }, h("span", { class: "hint" }, "Start from:"), Object.entries(what.examples).map(([name, spec]) => h("button", { type: "button", class: "quiet", onclick: () => use(spec) }, name))),
        h("label", { for: "spec" }, "Spec (JSON; Ctrl + Enter to start)"), stay(holder)))),
      h("div", { class: "half stack" },
        card("Validation", null, h("div", { class: "body", id: "verdict", "aria-live": "polite" }, verdict())),
        state.plan && what.plan(state.plan))),
  ]);

  draw();
  const first = await text;
  // What was typed while it loaded stays.
  if (editor.value === "") editor.value = first;
  await check();
};
