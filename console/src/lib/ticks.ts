// Where a plot's time axis has its labels.

const STEPS_S = [5, 10, 15, 30, 60, 120, 300, 600, 900, 1200, 1800, 3600];
const LABEL_PX = 64;

/** Round times from `from` to `to`, in seconds, whose labels fit `width` pixels. There is always at least one. */
export function timeTicks(from: number, to: number, width: number): number[] {
  const step = STEPS_S.find((each) => each * width >= LABEL_PX * (to - from)) ?? Infinity;
  const ticks: number[] = [];
  for (let at = Math.ceil(from / step) * step; at <= to; at += step) ticks.push(at);
  return ticks.length ? ticks : [Math.round((from + to) / 2)];
}
