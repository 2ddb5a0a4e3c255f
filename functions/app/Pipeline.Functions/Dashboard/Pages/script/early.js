// What cannot wait for the page's modules. It runs before the first paint, so that a page that was set to dark does not flash in light,
// and asks who the user is and for what most look at first, the newest jobs, while the rest still comes. api.js hands the answers on.
(() => {
  const theme = localStorage.getItem("pipeline-theme");
  if (theme === "light" || theme === "dark") document.documentElement.dataset.theme = theme;

  const key = localStorage.getItem("pipeline-key");
  if (key && location.pathname === "/" && /^(#\/?(jobs|overview)?)?$/.test(location.hash)) {
    const ask = path => [path, fetch(path, { headers: { "x-functions-key": key }, cache: "no-store" })];
    globalThis.early = new Map(["api/me", "api/jobs?top=100"].map(ask));
  }
})();
