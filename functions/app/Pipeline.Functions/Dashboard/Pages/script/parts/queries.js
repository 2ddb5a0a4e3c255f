// Queries that this browser keeps: those that were saved by name, and the latest that ran.

const SAVED = "pipeline-queries", RECENT = "pipeline-recent-queries", MOST_RECENT = 20;

const read = key => JSON.parse(localStorage.getItem(key) ?? "[]");
const write = (key, value) => localStorage.setItem(key, JSON.stringify(value));

export const queries = {
  /** [{ name, sql, chart }], by name. */
  saved: () => read(SAVED),
  save: (name, sql, chart) => write(SAVED,
    [...read(SAVED).filter(one => one.name !== name), { name, sql, chart }].sort((a, b) => a.name.localeCompare(b.name))),
  remove: name => write(SAVED, read(SAVED).filter(one => one.name !== name)),
  /** The newest first. */
  recent: () => read(RECENT),
  ran: sql => write(RECENT, [sql, ...read(RECENT).filter(one => one !== sql)].slice(0, MOST_RECENT)),
  /** Puts a user's saved queries aside, and drops the recent ones. */
  leave(user) {
    write(`${SAVED}:${user}`, read(SAVED));
    localStorage.removeItem(SAVED);
    localStorage.removeItem(RECENT);
  },
  /** Brings a user's saved queries back. */
  enter(user) {
    for (const { name, sql, chart } of read(`${SAVED}:${user}`)) queries.save(name, sql, chart);
    localStorage.removeItem(`${SAVED}:${user}`);
  },
};
