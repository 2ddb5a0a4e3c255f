// An editor for SQL: a plain text field, so that keyboards, screen readers and undo work as everywhere, before the same text in colours.

import { h } from "../dom.js";
import { highlight, propose } from "./sql.js";

// The place of a character within the coloured text, on the screen.
const placeIn = (paint, offset) => {
  const texts = document.createTreeWalker(paint, NodeFilter.SHOW_TEXT), range = document.createRange();
  let node = texts.nextNode();
  while (node && offset > node.length) [offset, node] = [offset - node.length, texts.nextNode()];
  if (node) range.setStart(node, offset);
  return range.getBoundingClientRect();
};

/** The editor. `tables()` and `columns(table)` tell what can be completed; `onrun` is called for Ctrl + Enter, `oninput` for each change. */
export const sqlEditor = ({ label, tables, columns, onrun, oninput }) => {
  let proposal = null, chosen = -1, fault = -1;
  const paint = h("pre", { "aria-hidden": "true" });
  const list = h("ul", { id: "completions", role: "listbox", "aria-label": "Completions", hidden: true });
  const input = h("textarea", { id: "sql", rows: 9, wrap: "off", spellcheck: "false", autocapitalize: "off", autocomplete: "off", "aria-label": label, "aria-autocomplete": "list", "aria-controls": "completions",
    oninput: () => { fault = -1; draw(); suggest(); oninput(); }, onscroll: () => scroll(), onblur: () => close(), onclick: () => close(), onkeydown: event => press(event) });
  const root = h("div", { class: "sql", keep: true, key: "editor" }, paint, input, list);

  const scroll = () => { [paint.scrollTop, paint.scrollLeft] = [input.scrollTop, input.scrollLeft]; };
  const draw = () => { paint.replaceChildren(...highlight(input.value, fault)); scroll(); };

  const close = () => { proposal = null; list.hidden = true; input.removeAttribute("aria-activedescendant"); };
  const choose = index => {
    chosen = (index + proposal.options.length) % proposal.options.length;
    [...list.children].forEach((item, i) => item.setAttribute("aria-selected", String(i === chosen)));
    list.children[chosen].scrollIntoView({ block: "nearest" });
    input.setAttribute("aria-activedescendant", list.children[chosen].id);
  };
  const take = index => {
    input.setSelectionRange(proposal.from, input.selectionStart);
    // The only way that can be undone.
    document.execCommand("insertText", false, proposal.options[index].text);
    close();
  };
  const suggest = (isAsked = false) => {
    close();
    const at = input.selectionStart;
    if (at !== input.selectionEnd || !(proposal = propose(input.value, at, tables(), columns, isAsked))) return;
    chosen = -1;
    list.replaceChildren(...proposal.options.map(({ text, note }, i) => h("li", { id: `completion-${i}`, role: "option", "aria-selected": "false",
      onmousedown: event => { event.preventDefault(); take(i); } }, text, h("small", {}, note))));
    list.hidden = false;
    const place = placeIn(paint, proposal.from), frame = root.getBoundingClientRect();
    list.style.left = `${Math.max(0, Math.min(place.left - frame.left, frame.width - list.offsetWidth))}px`;
    list.style.top = `${place.bottom - frame.top + 4}px`;
  };

  const press = event => {
    const isControl = event.ctrlKey || event.metaKey;
    const keys = proposal && !isControl ? {
      ArrowDown: () => choose(chosen + 1), ArrowUp: () => choose(chosen < 0 ? -1 : chosen - 1), Escape: close, Tab: () => take(Math.max(0, chosen)),
      // A new line stays one, unless something was chosen.
      ...chosen >= 0 && { Enter: () => take(chosen) },
    } : isControl ? { Enter: () => { close(); onrun(); }, " ": () => suggest(true) } : {};
    if (!Object.hasOwn(keys, event.key)) return;
    event.preventDefault();
    keys[event.key]();
  };

  return {
    root,
    get value() { return input.value; },
    set value(text) { input.value = text; fault = -1; close(); draw(); },
    focus: () => input.focus(),
    /** Proposes anew, as when the columns of a table are known now. */
    suggest: () => { if (document.activeElement === input) suggest(); },
    /** Underlines the word at a place, and goes there. */
    mark: offset => {
      fault = offset;
      draw();
      input.focus();
      input.setSelectionRange(offset, offset);
    },
    /** Writes where the cursor is. */
    insert: text => { input.focus(); document.execCommand("insertText", false, text); },
  };
};
