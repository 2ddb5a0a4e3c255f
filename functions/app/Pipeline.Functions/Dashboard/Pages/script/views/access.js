// Owners, grants and groups: of all objects, or of the table that the address names.

import { call, path } from "../api.js";
import { h, morph } from "../dom.js";
import { act, card, confirm, fault, head, maySubmit, table } from "../parts/common.js";

const grantColumns = ["Object", "Grantee", "Privilege", "Action"].map(text => ({ text }));

const field = (label, control) => h("div", { class: "field" }, h("label", { for: control.id }, label), control);
const input = (id, value = "") => h("input", { id, name: id, value, required: true, autocomplete: "off" });
const choice = (id, options) => h("select", { id, name: id }, options.map(option => h("option", { value: option }, option)));

const form = (action, submit, ...fields) => h("form", {
  class: "body actions",
  css: { "align-items": "end" },
  onsubmit: event => {
    event.preventDefault();
    submit(Object.fromEntries([...new FormData(event.currentTarget)].map(([name, value]) => [name, value.trim()])));
  },
}, fields, h("button", { type: "submit", class: "primary" }, action));

export default async (root, context, { id }) => {
  const get = address => call(address, { signal: context.signal });
  const me = await get("api/me");
  const isOperator = me.role === "operator";
  const mayGrant = maySubmit(me);
  const messages = h("div", { class: "stack", role: "status" });
  const grants = h("div", {});
  const groups = h("div", {});

  // Sends a change, if there is one, and shows the lists as they are afterwards.
  const update = async (address, json) => {
    try {
      const notices = address ? (await call(address, { method: "POST", json })).notices ?? [] : [];
      morph(messages, notices.map(notice => h("p", { class: "fault warn" }, notice)));
      drawGrants(await get(id ? `api/grants?name=${path(id)}` : "api/grants"));
      if (mayGrant) drawGroups(await get("api/groups"));
    } catch (error) {
      if (error.name !== "AbortError") morph(messages, [fault(error)]);
    }
  };

  const change = (action, { type, name, privilege, grantee }) =>
    update("api/grants", { action, type, name, privilege: privilege.toLowerCase(), principals: [grantee] });

  const revoke = async grant => {
    if (await confirm("Revoke this grant?", `${grant.grantee} loses ${grant.privilege} on ${grant.name}.`, "Revoke grant"))
      await change("revoke", grant);
  };

  const grantRow = grant => h("tr", { key: [grant.type, grant.name, grant.grantee, grant.privilege].join("/") },
    h("td", { class: "wrap" }, h("b", {}, grant.name), " ", h("span", { class: "tag" }, grant.type),
      grant.opens.length > 0 && h("div", { class: "hint" }, `with its data from ${grant.opens.join(", ")}`)),
    h("td", { class: "wrap" }, grant.grantee),
    h("td", { title: grant.grantor && `Granted by ${grant.grantor}` }, grant.privilege),
    h("td", {}, mayGrant && grant.grantor && h("button", { type: "button", onclick: act(() => revoke(grant)) }, "Revoke")));

  const drawGrants = all => morph(grants, [all.length > 0 ? table("Grants", grantColumns, all.map(grantRow))
    : h("p", { class: "body hint" }, "No grants. Every user can read an object without any.")]);

  const memberRow = (group, member) => h("tr", { key: `${group}/${member}` },
    h("td", {}, h("b", {}, group)), h("td", { class: "wrap" }, member ?? "No members"),
    h("td", {}, isOperator && member
      && h("button", { type: "button", onclick: act(() => update(`api/groups/${path(group)}`, { remove: [member] })) }, "Remove")));

  const drawGroups = all => morph(groups, [all.length === 0 ? h("p", { class: "body hint" }, "No groups yet.")
    : table("Groups", [{ text: "Group" }, { text: "Member" }, { text: "Action" }],
      all.flatMap(({ name, members }) => (members.length > 0 ? members : [null]).map(member => memberRow(name, member))))]);

  root.replaceChildren(
    head(id ? `Access to ${id}` : "Access", `You are ${[me.name, me.role, ...me.groups.map(group => `in ${group}`)].join(", ")}`),
    h("div", { class: "stack" }, messages,
      card("Grants", "the first grant closes an object to others", grants,
        mayGrant && form("Grant", values => change("grant", values),
          field("Privilege", choice("privilege", ["SELECT", "MODIFY", "ALL"])),
          field("On", choice("type", ["table", "schema", "model", "connection"])),
          field("Object name", input("name", id)), field("To user or group", input("grantee")))),
      mayGrant && card("Groups", null, groups,
        isOperator && form("Add member", ({ group, member }) => update(`api/groups/${path(group)}`, { add: [member] }),
          field("Group name", input("group")), field("New member", input("member"))))));
  await update();
};
