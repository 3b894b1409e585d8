/**
 * Runs `step` now, and again after the number of milliseconds that it returns; null ends it. A hidden tab waits until it is
 * shown, so it costs the cluster nothing. Returns a function that stops it and aborts the running step.
 */
export function repeat(step: (signal: AbortSignal) => Promise<number | null>): () => void {
  const stopper = new AbortController();
  const { signal } = stopper;
  let timer: number | undefined;

  const run = (): void => {
    void step(signal).then((delay) => {
      if (delay !== null && !signal.aborted) timer = window.setTimeout(runWhenVisible, delay);
    });
  };
  const runWhenVisible = (): void => {
    if (document.hidden) document.addEventListener("visibilitychange", runWhenVisible, { once: true, signal });
    else run();
  };

  run();
  return () => {
    stopper.abort();
    clearTimeout(timer);
  };
}
