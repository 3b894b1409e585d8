// Whether a group keeps up, from the age of its oldest unread record and from the lags that this tab has seen.

/** A group that keeps up still has some lag, because it commits only every few seconds. */
const GROWING_FROM_AGE_MS = 15_000;
const BEHIND_FROM_AGE_MS = 60_000;
const MIN_SPAN_MS = 8000;
const MAX_SPAN_MS = 60_000;

export interface Lag {
  lag: number | null;
  oldest_unread_age_ms: number | null;
}

export interface LagSample {
  atMs: number;
  lag: number;
}

export type Trend = "growing" | "behind" | "unknown" | "fine";

/** Each commit lowers the lag, so it compares the lows and the highs of two halves. `samples` is in time order. */
function grows(samples: LagSample[]): boolean {
  const from = samples.at(0)?.atMs ?? 0;
  const span = (samples.at(-1)?.atMs ?? 0) - from;
  if (span < MIN_SPAN_MS) return false;
  const earlier = samples.filter(({ atMs }) => atMs < from + span / 2).map(({ lag }) => lag);
  const later = samples.slice(earlier.length).map(({ lag }) => lag);
  return Math.min(...later) > Math.min(...earlier) && Math.max(...later) > Math.max(...earlier);
}

export function trendOf({ lag, oldest_unread_age_ms: age }: Lag, samples: LagSample[]): Trend {
  if (age === null) return lag === 0 ? "fine" : "unknown";
  if (age >= GROWING_FROM_AGE_MS && grows(samples)) return "growing";
  return age >= BEHIND_FROM_AGE_MS ? "behind" : "fine";
}

export function fallsBehind(trend: Trend): boolean {
  return trend === "growing" || trend === "behind";
}

/** The recent lags of groups. A key names a group, or a group in one topic. */
export class LagSamples {
  private readonly series = new Map<string, LagSample[]>();

  add(atMs: number, lags: [key: string, lag: number | null][]): void {
    for (const [key, lag] of lags) if (lag !== null) this.series.set(key, [...this.of(key), { atMs, lag }]);
    for (const [key, samples] of this.series) {
      const recent = samples.filter((sample) => sample.atMs > atMs - MAX_SPAN_MS);
      if (recent.length) this.series.set(key, recent);
      else this.series.delete(key);
    }
  }

  of(key: string): LagSample[] {
    return this.series.get(key) ?? [];
  }
}
