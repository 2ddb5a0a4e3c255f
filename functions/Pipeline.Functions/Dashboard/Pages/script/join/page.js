// The controls and the status of "Compute in this browser" on /join.

import { h } from "../dom.js";
import { storedAccount } from "./account.js";
import { Agent } from "./agent.js";
import { GridClient, pause } from "./client.js";
import { maxCores, obstacle } from "./device.js";

const MAX_REFRESH_SECONDS = 60;

const byId = id => document.getElementById(id);
const number = value => value.toLocaleString("en", { maximumFractionDigits: 2 });

const knownJobs = new Set();
let agent = null;
let sent = 0;
let refreshing = new AbortController();

// A screen reader would announce the same status again.
function show(id, text) {
  if (byId(id).textContent !== text) byId(id).textContent = text;
}

function statusOf({ isServerReachable, tasks }) {
  if (!isServerReachable) return "Waiting for the project's server.";
  return tasks.size > 0 ? "Computing. Keep this tab open." : "Waiting for work that a browser can run.";
}

const taskRow = ({ assignment, stage, fractionDone }) =>
  h("li", null, h("label", null, `Unit ${assignment.unitName}: ${stage}`, h("progress", { value: fractionDone })));

function render() {
  const account = storedAccount();
  if (account) byId("name").value = account.name;
  byId("name").disabled = account !== null || agent !== null;
  byId("cores").disabled = agent !== null;
  show("toggle", agent ? "Stop" : "Start");
  if (agent) show("status", statusOf(agent));
  byId("units").replaceChildren(...[...agent?.tasks.values() ?? []].map(taskRow));
}

async function showStatistics(client) {
  const { units, unitsDone } = await client.json("GET", "statistics");
  show("project", units > 0 ? `The project has finished ${number(unitsDone)} of ${number(units)} work units.` : "No job is running.");
  byId("project-progress").value = units > 0 ? unitsDone / units : 0;
  const token = storedAccount()?.hostToken;
  if (!token) return;
  const { valid, credit } = await client.with({ token }).json("GET", "host");
  show("valid", number(valid));
  show("credit", number(credit));
}

// Thousands of tabs may be open, so only those that compute and are in sight poll, and less and less often.
async function refreshStatistics() {
  refreshing.abort();
  refreshing = new AbortController();
  const { signal } = refreshing;
  try {
    for (let seconds = 2; !document.hidden; seconds = Math.min(1.5 * seconds, MAX_REFRESH_SECONDS)) {
      await showStatistics(new GridClient({ signal })).catch(showUnknownCredit);
      if (!agent) return;
      await pause(seconds, signal);
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

function refreshForNewJobs() {
  const before = knownJobs.size;
  for (const { assignment } of agent?.tasks.values() ?? []) knownJobs.add(assignment.jobId);
  if (knownJobs.size > before) refreshStatistics();
}

// The server removes idle hosts without credit. Start registers them again.
function showUnknownCredit(error) {
  if (error.name === "AbortError") throw error;
  for (const id of ["valid", "credit"]) show(id, "unknown");
}

async function compute() {
  agent = new Agent(Number(byId("cores").value), {
    changed() {
      render();
      refreshForNewJobs();
    },
    sent: () => show("sent", number(++sent)),
    failed: (unitName, reason) => show("failure", `Unit ${unitName} did not count. ${reason}`),
  });
  show("failure", "");
  render();
  refreshStatistics();
  try {
    await agent.run(byId("name").value.trim() || "anonymous", byId("browser").dataset.fingerprint);
    show("status", "Stopped.");
  } catch (error) {
    const reason = error.status === 401 ? "The project no longer knows this browser. Clear this site's data to join again." : error.message;
    show("status", `Stopped. ${reason}`);
  }
  agent = null;
  render();
  refreshStatistics();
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
  document.onvisibilitychange = refreshStatistics;
  show("status", "Not started.");
  render();
  refreshStatistics();
}

if (obstacle()) byId("browser").replaceChildren(byId("browser").querySelector("h2"), h("p", null, obstacle()));
else enable();
