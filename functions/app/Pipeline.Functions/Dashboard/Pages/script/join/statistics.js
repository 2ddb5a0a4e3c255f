// Shows the visitor's credit and the project's achievements. Each request may be billed, so a tab that has sent nothing asks for nothing.
import { storedAccount } from "./account.js";
import { GridClient, pause } from "./client.js";

// A result counts only once another volunteer has agreed, so the figures are loaded a few times after it was sent.
const PAUSES_IN_SECONDS = [3, 10, 30, 60];
const byId = id => document.getElementById(id);
let isFollowing = false;
let remainingLoads = 0;

export async function showCredit() {
  const token = storedAccount()?.hostToken;
  if (!token) return;
  try {
    const { valid, credit } = await new GridClient({ token, signal: AbortSignal.timeout(30_000) }).json("GET", "host");
    byId("valid").textContent = valid.toLocaleString("en");
    byId("credit").textContent = credit.toLocaleString("en", { maximumFractionDigits: credit < 100 ? 3 : 0 });
  } catch {
    // The server removes idle hosts without credit. Start registers them again.
    for (const id of ["valid", "credit"]) byId(id).textContent = "unknown";
  }
}

async function showAchievements() {
  try {
    const html = await (await fetch("/join", { credentials: "omit" })).text();
    const section = new DOMParser().parseFromString(html, "text/html").getElementById("achievements");
    if (section) byId("achievements").replaceWith(section);
  } catch {
    // While the server cannot be reached, the last figures stay.
  }
}

export const showStatistics = () => Promise.all([showCredit(), showAchievements()]);

/** Loads the figures in the next minutes, as the tab has done something that changes them. */
export async function followStatistics() {
  remainingLoads = PAUSES_IN_SECONDS.length;
  if (isFollowing) return;
  isFollowing = true;
  for (let nextPause = 0; remainingLoads > 0; remainingLoads--) {
    await pause(PAUSES_IN_SECONDS[Math.min(nextPause++, PAUSES_IN_SECONDS.length - 1)], new AbortController().signal);
    while (document.hidden) await new Promise(resolve => document.addEventListener("visibilitychange", resolve, { once: true }));
    await showStatistics();
  }
  isFollowing = false;
}
