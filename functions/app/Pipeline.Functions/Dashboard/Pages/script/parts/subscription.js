// A copy of a live view's rows, kept current by its changelog, in the shape of a stream's windows.

import { path } from "../api.js";

// A browser cannot hold a larger view. Its chart has the stream's latest windows instead.
const MAX_ROWS = 20000;

const timeColumn = columns => columns.findLastIndex(column => /^window_(start|end)$/.test(column.name));

const instant = text => new Date(/(Z|[+-]\d\d:\d\d)$/.test(text) ? text : `${text}Z`).toISOString();

const byWindow = (rows, time) => [...Map.groupBy(rows.filter(row => row[time] !== null), row => instant(row[time]))]
  .map(([end, own]) => ({ end, rows: own }))
  .sort((a, b) => b.end.localeCompare(a.end));

/**
 * Returns a function that waits for the view's next version, and gives its columns and windows, the latest first.
 * Each version of running totals is a window. It gives null once the view cannot be shown so.
 * An app on Azure answers at once, and `askAt` is then the time of `performance.now()` before which the function should not be called.
 */
export const subscribe = (ask, view, { isTotal, maxWindows }) => {
  const copies = new Map();
  let cursor = "", size = 0, windows = [], hasChanged = false, wait = "";

  const apply = (rows, sign) => {
    for (const row of rows) {
      const key = JSON.stringify(row), count = (copies.get(key)?.count ?? 0) + sign;
      if (count === 0) copies.delete(key); else copies.set(key, { row, count });
    }
    size += sign * rows.length;
  };

  return async () => {
    let page;
    do {
      page = await ask(`api/datasets/${path(view)}/changes?cursor=${encodeURIComponent(cursor)}${wait}`);
      wait = page.retryAfterSeconds == null ? "" : "&wait=0";
      if (page.reset) { copies.clear(); size = 0; windows = []; }
      apply(page.deleted, -1);
      apply(page.inserted, 1);
      hasChanged ||= page.deleted.length + page.inserted.length > 0;
      cursor = page.cursor;
      if (size > MAX_ROWS || (!isTotal && timeColumn(page.columns) < 0)) return null;
    } while (!page.isConsistent && !page.retryAfterSeconds && !document.hidden);

    if (hasChanged && page.isConsistent) {
      hasChanged = false;
      const rows = [...copies.values()].flatMap(({ row, count }) => Array(count).fill(row));
      windows = isTotal ? [{ end: new Date().toISOString(), rows }, ...windows] : byWindow(rows, timeColumn(page.columns));
      windows = windows.slice(0, maxWindows);
    }
    const current = (isTotal ? windows.slice(0, 1) : windows).flatMap(window => window.rows);
    const askAt = page.retryAfterSeconds ? performance.now() + 1000 * page.retryAfterSeconds : null;
    return { columns: page.columns, windows, current, askAt };
  };
};
