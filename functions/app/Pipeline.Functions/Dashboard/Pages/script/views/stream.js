// One stream: throughput, lag and watermark as they go, its windows as table and lines, alerts and dead letters.

import { call, path } from "../api.js";
import { h, morph } from "../dom.js";
import { ago, bytes, compact, count, measure, moment } from "../format.js";
import { lines } from "../parts/chart.js";
import { act, card, confirm, empty, facts, fault, head, pill, table, tabs, toast } from "../parts/common.js";
import { driftCard } from "../parts/model-quality.js";
import { json } from "../parts/json.js";
import { firstRows, numeric } from "../parts/rows.js";
import { subscribe } from "../parts/subscription.js";

const WINDOWS = 40, KEPT = 600, LINES = 8;
const TOTALS = /^(running totals|stores (?!the events of open windows))/;
// What was seen of each stream while this page was open; it outlasts a look at another view.
const seen = new Map();
const RANGES = [[10, "10 min"], [60, "1 h"], [1440, "24 h"]];

const point = (at, { eventsPerSecond, lag, watermark }) =>
  ({ at, rate: eventsPerSecond, lag: lag ?? NaN, behind: watermark ? (at - Date.parse(watermark)) / 1000 : NaN });

// The columns that name a line: the grouping keys, or else the first string.
const labelsOf = (columns, windows, plan) => {
  const keys = plan?.flatMap(line => line.match(/^groups by (.*)/)?.[1].split(", ") ?? []) ?? [];
  const where = test => columns.flatMap((column, i) => test(column) ? [i] : []);
  if (keys.length === 0) return where(column => column.type === "VARCHAR").slice(0, 1);
  const labels = where(column => keys.includes(column.name));
  const groups = some => windows.reduce((sum, { rows }) => sum + new Set(rows.map(row => JSON.stringify(some.map(i => row[i])))).size, 0);
  // A key that is renamed or computed is a string, or another column that tells the rows of a window apart.
  for (const i of [...where(column => column.type === "VARCHAR"), ...where(column => column.type !== "VARCHAR")]) {
    if (labels.length >= keys.length || labels.includes(i)) continue;
    if (columns[i].type === "VARCHAR" || groups([...labels, i]) > groups(labels)) labels.push(i);
  }
  return labels.sort((a, b) => a - b);
};

const alertRow = ({ name, status, windowStart, windowEnd, eventTime, row }) => h("tr", {},
  h("td", {}, h("span", { class: status === "resolved" ? "pill" : "pill warn" }, status ? `${name} ${status}` : name)),
  h("td", { title: moment(eventTime) }, windowEnd && windowEnd !== windowStart ? moment(windowEnd) : ago(eventTime)),
  h("td", { class: "wrap mono" }, JSON.stringify(row)));

export default (root, context, { id }) => {
  const address = `api/streams/${path(id)}`;
  const known = { view: null, state: null, windows: null, rows: null, alerts: null, letters: null, history: [], failure: null };
  const chosen = { mode: "chart", column: null, minutes: 60 };
  const past = seen.get(id) ?? seen.set(id, []).get(id);
  const ask = (where, options = {}) => call(where, { ...options, signal: context.signal });

  const change = what => act(async () => {
    await ask(`${address}/${what}`, { method: "POST" });
    turn();
  });

  // Partitions often have the same to complain of.
  const alarms = state => [...state.alarms.reduce((all, alarm) => {
    const same = all.get(alarm.kind + alarm.message);
    return all.set(alarm.kind + alarm.message, same ? { ...same, times: same.times + 1, since: same.since < alarm.since ? same.since : alarm.since } : { ...alarm, times: 1 });
  }, new Map()).values()];

  const windowsCard = () => {
    const { columns, windows, current } = known.rows ?? known.windows;
    const labels = labelsOf(columns, windows, known.view?.plan);
    const choices = columns.map((column, i) => ({ column, i })).filter(({ column, i }) => numeric.test(column.type) && !labels.includes(i));
    const y = chosen.column ?? choices[0]?.i;
    const isTimed = windows.length > 0 && windows[0].end;
    const series = new Map();
    if (y !== undefined) for (const [order, window] of [...windows].reverse().entries()) for (const row of window.rows) {
      const name = labels.length > 0 ? labels.map(i => String(row[i])).join(" · ") : columns[y].name;
      (series.get(name) ?? series.set(name, []).get(name)).push([isTimed ? Date.parse(window.end) : order, Number(row[y] ?? NaN)]);
    }
    const ranked = [...series].sort((a, b) => b[1].length - a[1].length || (a[0] < b[0] ? -1 : 1));
    const latest = current ? {} : windows[0];
    const title = isTimed ? "Windows" : "Latest rows";
    return h("section", { class: "card" },
      h("header", {}, h("h2", {}, current ? "Live rows" : title),
        h("div", { class: "actions" },
          chosen.mode === "chart" && choices.length > 1 ? h("label", { class: "check" }, "Value", h("select", { onchange: event => { chosen.column = Number(event.target.value); draw(); } }, choices.map(({ column, i }) => h("option", { value: i, selected: i === y }, column.name)))) : null,
          tabs("Show as", [["chart", "Chart"], ["table", "Table"]], chosen.mode, mode => { chosen.mode = mode; draw(); }))),
      windows.length === 0 ? empty("streams", "No window has closed yet", "A window closes once the event-time watermark passes its end.")
        : chosen.mode === "chart" ? h("div", { class: "body" }, lines(ranked.slice(0, LINES).map(([name, points]) => ({ name, points })),
          { label: `${columns[y]?.name ?? ""} by window`, x: isTimed ? "time" : "window", legend: true, gaps: true,
            none: "No numeric values to plot." }),
          ranked.length > LINES && h("p", { class: "hint" }, `${LINES} of ${count(ranked.length)} groups; the table shows all.`))
        : [latest.end && h("p", { class: "body hint" }, `The window that ended ${moment(latest.end)}${latest.closedAt ? ` and was closed ${moment(latest.closedAt)}` : ""}, and those before it.`),
          firstRows("Windows", columns, current ?? windows.flatMap(window => window.rows))]);
  };

  const partitions = state => card("Partitions", null, table("Partitions", [{ text: "Partition" }, { text: "Events/s", num: true }, { text: "Lag", num: true }, { text: "Open keys", num: true }, { text: "Memory", num: true }, { text: "Watermark" }, { text: "Commits", num: true }],
    state.partitions.map(one => h("tr", {}, h("td", {}, `${String(one.stage).toLowerCase()} ${one.partition}${one.hub ? ` (${one.hub})` : ""}`), h("td", { class: "num" }, measure(one.eventsPerSecond)), h("td", { class: "num" }, compact(one.lag)), h("td", { class: "num" }, compact(one.keys)), h("td", { class: "num" }, bytes(one.bytes)), h("td", {}, one.watermark ? ago(one.watermark) : "–"), h("td", { class: "num" }, compact(one.commit))))));

  const alertsCard = () => card("Alerts", known.alerts?.length ? `the latest ${count(known.alerts.length)}` : null, known.alerts?.length
    ? table("Alerts", [{ text: "Alert" }, { text: "Window" }, { text: "Row" }], known.alerts.map(alertRow), "sticky tall")
    : h("p", { class: "body hint" }, known.alerts ? ["None. A sink such as ",
      h("code", {}, '{ "alert": { "name": "expensive", "when": "vwap > 100" } }'), " reports rows that meet a condition."] : "Loading"));

  const resend = act(async () => {
    if (!await confirm("Resend the dead letters?",
      "This stream will read them again. Fix it first: events that it still cannot read will end up here again.", "Resend all")) return;
    const { events } = await ask(`${address}/quarantine/resend`, { method: "POST" });
    toast(`${count(events)} ${events === 1 ? "event was" : "events were"} read again.`);
    turn();
  });

  const discard = act(async () => {
    if (!await confirm("Discard the dead letters?", "They will be deleted, and the stream's result will go on without them.",
      "Discard all")) return;
    await ask(`${address}/quarantine`, { method: "DELETE" });
    turn();
  });

  const letterActions = () => h("div", { class: "actions" }, h("span", { class: "note" }, `the latest ${count(known.letters.length)}`),
    h("button", { type: "button", onclick: resend }, "Resend"), h("button", { type: "button", onclick: discard }, "Discard"));

  const lettersCard = () => card("Dead letters", known.letters?.length ? letterActions() : null, known.letters?.length
    ? table("Dead letters", [{ text: "Event" }, { text: "Reason" }, { text: "Body" }], known.letters.map(letter => h("tr", {}, h("td", { title: moment(letter.enqueuedTime) }, `${letter.partition} · ${count(letter.sequenceNumber)}`), h("td", { class: "wrap" }, letter.reason), h("td", { class: "wrap mono" }, letter.body))), "sticky tall")
    : h("p", { class: "body hint" },
      known.letters ? "None. Events that cannot be read, or are too late to count, are stored here with the reason." : "Loading"));

  // The app's samples, one a minute, wherever the page has none of its own.
  const series = () => [...known.history.filter(old => !past.some(own => Math.abs(own.at - old.at) < 5000)), ...past]
    .filter(({ at }) => at > Date.now() - chosen.minutes * 60000).sort((a, b) => a.at - b.at);

  const draw = () => {
    const { view, state } = known, points = series();
    morph(root, [
      h("p", { class: "crumb" }, h("a", { href: "#/streams" }, "Streams")),
      head(id, view && h("span", { class: "actions" }, pill(state?.status ?? view.status), h("span", { class: "tag" }, view.hub), `generation ${view.generation}`,
        view.owner && h("span", {}, `by ${view.owner}`)),
        view && (view.status === "Running" || state?.status === "Running" ? h("button", { type: "button", key: "pause", onclick: change("pause") }, "Pause") : h("button", { type: "button", key: "resume", onclick: change("resume") }, "Resume")),
        view?.status === "Running" && h("button", { type: "button", key: "flush", onclick: act(async () => {
          await ask(`${address}/flush`, { method: "POST" });
          toast("Open windows were published. Late events will update them.");
          turn();
        }) }, "Flush"),
        view && h("button", { type: "button", onclick: act(async () => {
          if (!await confirm("Replay from the beginning?", "The stream recomputes its results from the earliest event that its hub still has, and overwrites those that it published.", "Replay")) return;
          await ask(`${address}/rewind`, { method: "POST", json: { to: "earliest" } });
          toast("The stream is being replayed.");
          turn();
        }) }, "Replay"),
        view && h("a", { class: "button", href: `#/streams/+?from=${encodeURIComponent(id)}` }, "Edit"),
        view && h("button", { type: "button", class: "danger", onclick: act(async () => {
          if (!await confirm("Delete this stream?", "It will stop, and its state will be deleted. The datasets that it wrote are retained.",
            "Delete stream")) return;
          await ask(address, { method: "DELETE" });
          toast(`Deleted ${id}.`);
          location.hash = "#/streams";
        }) }, "Delete")),
      known.failure && (known.failure.status === 404 ? h("div", { class: "card" }, empty("streams", "Stream not found", known.failure.message)) : fault(known.failure)),
      state && h("div", { class: "stack" },
        alarms(state).map(({ kind, message, since, times }) => h("div", { class: "fault", role: "alert", key: kind + message }, h("strong", {}, kind, times > 1 && ` in ${times} partitions`), h("p", {}, message), h("p", { class: "hint" }, `since ${moment(since)}`))),
        state.warnings?.map(warning => h("div", { class: "fault warn", role: "status", key: warning }, h("p", {}, warning))),
        driftCard(state.drift),
        h("section", { class: "card", "aria-label": "Current metrics" },
          h("div", { class: "body" }, facts(["Throughput", measure(state.eventsPerSecond), "events/s"],
          ["Lag", compact(state.lag), "events"], ["Watermark", state.watermark ? ago(state.watermark) : "–"],
          ["Events", compact(state.counters.events)], ["Late", compact(state.counters.late)],
          ["Dead letters", compact(state.counters.deadLettered)], ["Open keys", compact(state.keys), bytes(state.bytes)]))),
        (known.rows ?? known.windows) && windowsCard(),
        h("div", { class: "actions", key: "range" }, tabs("Time range", RANGES, chosen.minutes, minutes => { chosen.minutes = minutes; draw(); })),
        h("div", { class: "columns" },
          h("div", { class: "third" }, card("Throughput", "events/s", h("div", { class: "body" }, lines([{ name: "events/s", points: points.map(p => [p.at, p.rate]) }], { label: "Events per second", x: "time", zero: true, height: 200 })))),
          h("div", { class: "third" }, card("Lag", "events", h("div", { class: "body" }, lines([{ name: "lag", points: points.map(p => [p.at, p.lag]), colour: "var(--c2)" }], { label: "Pending events", x: "time", zero: true, height: 200 })))),
          h("div", { class: "third" }, card("Watermark", "seconds behind now", h("div", { class: "body" }, lines([{ name: "behind", points: points.map(p => [p.at, p.behind]), colour: "var(--c3)" }], { label: "Watermark lag in seconds", x: "time", height: 200 }))))),
        h("div", { class: "columns" }, h("div", { class: "half" }, alertsCard()), h("div", { class: "half" }, lettersCard())),
        partitions(state),
        view?.plan && h("details", { class: "card", key: "plan" }, h("summary", { class: "body" }, "Plan and spec"), h("div", { class: "body" }, h("ul", { class: "hint" }, view.plan.map(line => h("li", {}, line)))), view.spec && json(view.spec))),
    ]);
  };

  // Azure bills each second with a request, so the whole page asks when the view's subscribers do.
  const unlessPaced = milliseconds => () => known.rows?.askAt ? 120000 : milliseconds;
  const turn = context.every(unlessPaced(1000), async () => {
    try {
      known.state = await ask(`${address}/state`);
      past.push(point(Date.now(), known.state));
      if (past.length > KEPT) past.shift();
      known.failure = null;
    } catch (error) {
      if (error.name === "AbortError") throw error;
      known.failure = error.status ? error : null;
    }
    draw();
  });
  context.every(60000, async () => {
    known.history = (await ask(`${address}/history`)).samples.map(sample => point(Date.parse(sample.at), sample));
    draw();
  });
  // What takes longer to read, less often.
  const readDetails = context.every(unlessPaced(3000), async () => {
    const show = (name, found) => { known[name] = found; draw(); };
    await Promise.all([
      ask(address).then(found => show("view", found)),
      // A stream that cannot run has no windows; its alarm says why.
      known.rows ?? ask(`${address}/windows?top=${WINDOWS}`)
        .then(found => show("windows", found), error => { if (error.status !== 409) throw error; }),
      ask(`${address}/alerts?top=100`).then(found => show("alerts", found.alerts)),
      ask(`${address}/quarantine?top=100`).then(found => show("letters", found.events)),
    ]);
  });
  // A live view is followed by a subscription, which needs only the grant on that view.
  let next = null, maySubscribe = true;
  context.every(() => Math.max(200, (known.rows?.askAt ?? 0) - performance.now()), async () => {
    const { spec, plan } = known.view ?? {}, name = spec?.definedBy?.name;
    if (!maySubscribe || !name || spec.sinks[0].dataset !== name) return;
    next ??= subscribe(ask, name, { isTotal: plan?.some(line => TOTALS.test(line)), maxWindows: WINDOWS });
    known.rows = await next().catch(error => { if (error.name === "AbortError") throw error; return null; });
    maySubscribe = known.rows !== null;
    if (known.rows?.askAt || !maySubscribe) { turn(); readDetails(); }
    draw();
  });
  draw();
};
