// Keeps the screen on while the tab computes. A browser grants that only to a page in sight, and ends it when the page is hidden.
// A device that has been left alone would sleep at once in the gap between two tasks.
const RELEASE_MILLISECONDS = 10_000;
let isWanted = false;
let releasing;
let lock = null;
let turn = Promise.resolve();

async function update() {
  if (!isWanted) await lock?.release();
  else if ((lock?.released ?? true) && !document.hidden) lock = await navigator.wakeLock?.request("screen");
}

// A browser may deny the lock, such as on a low battery. The tab then computes until the device sleeps.
function schedule() {
  turn = turn.then(update).catch(() => {});
}

export function keepAwake(wanted) {
  if (wanted === isWanted) return;
  isWanted = wanted;
  clearTimeout(releasing);
  if (wanted) schedule();
  else releasing = setTimeout(schedule, RELEASE_MILLISECONDS);
}

document.addEventListener("visibilitychange", schedule);
