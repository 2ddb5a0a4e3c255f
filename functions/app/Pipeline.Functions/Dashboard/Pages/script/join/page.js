// The controls and the status of "Compute in this browser" on /join.

import { h } from "../dom.js";
import { rename, storedAccount } from "./account.js";
import { Agent } from "./agent.js";
import { GridClient } from "./client.js";
import { maxCores, obstacle } from "./device.js";
import { followStatistics, showCredit, showStatistics } from "./statistics.js";
import { keepAwake } from "./wake-lock.js";


const byId = id => document.getElementById(id);
const typedName = () => byId("name").value.trim();

const knownJobs = new Set();
let agent = null;
let sent = 0;

// A screen reader would announce the same status again.
function show(id, text) {
  if (byId(id).textContent !== text) byId(id).textContent = text;
}

function statusOf({ isServerReachable, tasks, notice }) {
  if (!isServerReachable) return "Waiting for the project's server.";
  return tasks.size > 0 ? "Computing. Keep this tab open." : notice ?? "Waiting for work that a browser can run.";
}

const taskRow = ({ assignment, stage, fractionDone }) =>
  h("li", null, h("label", null, `Unit ${assignment.unitName}: ${stage}`, h("progress", { value: fractionDone })));

function render() {
  const account = storedAccount();
  byId("rename").hidden = account === null || typedName() === "" || typedName() === account.name;
  keepAwake(agent?.tasks.size > 0);
  byId("cores").disabled = agent !== null;
  show("toggle", agent ? "Stop" : "Start");
  if (agent) show("status", statusOf(agent));
  byId("units").replaceChildren(...[...agent?.tasks.values() ?? []].map(taskRow));
}

function followNewJobs() {
  const before = knownJobs.size;
  for (const { assignment } of agent?.tasks.values() ?? []) knownJobs.add(assignment.jobId);
  if (knownJobs.size > before) followStatistics();
}

async function saveName() {
  try {
    await rename(new GridClient({ signal: AbortSignal.timeout(30_000) }), storedAccount(), typedName());
    show("failure", "");
    showStatistics();
  } catch (error) {
    show("failure", `The name was not saved. ${error.message}`);
  }
  render();
}

const unknownToken = () => location.hash.includes("invitation=")
  ? "This invitation is not valid. Open the whole link that you were sent."
  : "The project no longer knows this browser. Clear this site's data to join again.";

async function compute() {
  agent = new Agent(Number(byId("cores").value), {
    changed() {
      render();
      followNewJobs();
    },
    sent() {
      show("sent", (++sent).toLocaleString("en"));
      followStatistics();
    },
    failed: (unitName, reason) => show("failure", `Unit ${unitName} did not count. ${reason}`),
  });
  show("failure", "");
  render();
  try {
    await agent.run(typedName(), byId("browser").dataset.fingerprint);
    show("status", "Stopped.");
  } catch (error) {
    show("status", `Stopped. ${error.status === 401 ? unknownToken() : error.message}`);
  }
  agent = null;
  render();
  showStatistics();
}

// Tabs share the account, and the server would resend each tab's tasks to the other.
const start = () => navigator.locks.request("pipeline-volunteer", { ifAvailable: true }, lock =>
  lock ? compute() : show("status", "Another tab of this browser is already computing for this project."));

function enable() {
  byId("cores").append(...Array.from({ length: maxCores() }, (_, index) => h("option", null, index + 1)));
  byId("cores").value = Math.ceil(maxCores() / 2);
  byId("toggle").disabled = false;
  byId("toggle").form.onsubmit = event => {
    event.preventDefault();
    if (agent) agent.stop();
    else start();
  };
  byId("name").value = storedAccount()?.name ?? "";
  document.onvisibilitychange = () => document.hidden || showStatistics();
  byId("name").oninput = render;
  byId("name").onkeydown = event => {
    // Enter would submit the form, and so stop the work.
    if (event.key !== "Enter" || !storedAccount()) return;
    event.preventDefault();
    if (!byId("rename").hidden) saveName();
  };
  byId("rename").onclick = saveName;
  show("status", "Not started.");
  render();
  showCredit();
}

if (obstacle()) byId("browser").replaceChildren(byId("browser").querySelector("h2"), h("p", null, obstacle()));
else enable();
