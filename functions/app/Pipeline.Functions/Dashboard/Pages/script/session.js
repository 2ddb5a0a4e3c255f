// Whose browser this is. What one user has seen or typed never passes to the next, in this tab or in any other.

import { KEY, call, key } from "./api.js";
import { queries } from "./parts/queries.js";

// In localStorage, the user who is signed in. In sessionStorage, the one whose drafts this tab has.
const USER = "pipeline-user";

/** Takes all data off the screen. */
export const blank = () => {
  document.getElementById("main").replaceChildren();
  document.getElementById("toasts").replaceChildren();
  document.querySelectorAll("dialog").forEach(dialog => dialog.remove());
};

let isReloading = false;

/** Loads the page again, which also drops what its modules hold. */
export const restart = () => {
  blank();
  // A sign-out in another tab is two storage events, and the second must not interrupt the reload.
  if (isReloading) return;
  isReloading = true;
  location.reload();
  // During an upload, the user may decline it.
  setTimeout(() => {
    isReloading = false;
  }, 1000);
};

const leave = () => {
  const user = localStorage.getItem(USER);
  if (user !== null) queries.leave(user);
  localStorage.removeItem(USER);
};

/** Asks the app who the user is, and drops what another one has left. No view may open before that. */
export const identify = async () => {
  const { name } = await call("api/me");
  if (localStorage.getItem(USER) !== name) {
    leave();
    queries.enter(name);
    localStorage.setItem(USER, name);
  }
  if ((sessionStorage.getItem(USER) ?? name) !== name) sessionStorage.clear();
  sessionStorage.setItem(USER, name);
};

export const signOut = () => {
  // Who sees the page without a key is signed in with an account.
  const hasAccount = !key.get();
  leave();
  key.forget();
  sessionStorage.clear();
  if (!hasAccount) return restart();
  blank();
  location.assign("/.auth/logout?post_logout_redirect_uri=%2F");
};

// Only other tabs get this event.
addEventListener("storage", event => {
  const hasLeft = event.key === null || (event.key === USER && event.oldValue !== null);
  if (hasLeft) sessionStorage.clear();
  if (hasLeft || event.key === KEY) restart();
});
// The browser may keep a page, with its rows, for the Back button.
addEventListener("pageshow", event => event.persisted && restart());
