// Repeats work for as long as a view is shown.

/** Ends early when `signal` aborts. @param {number} ms @param {AbortSignal} signal @returns {Promise<void>} */
export function pause(ms, signal) {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer);
      signal.removeEventListener("abort", done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal.addEventListener("abort", done);
  });
}

/**
 * Runs `work` now and then again and again, never twice at a time, and not while the page is hidden. Slow work is repeated less
 * often, so that a large or struggling cluster gets less load from the console.
 * @param {AbortSignal} signal
 * @param {number} ms
 * @param {() => Promise<void>} work
 */
export async function every(signal, ms, work) {
  for (let first = true; !signal.aborted; first = false) {
    const begun = performance.now();
    if (first || !document.hidden) await work().catch(reportError);
    await pause(document.hidden ? 500 : Math.min(Math.max(ms, 3 * (performance.now() - begun)), 3 * ms), signal);
  }
}
