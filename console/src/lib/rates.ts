// Rates and latencies of a cluster, from two readings of its brokers' counters.
import type { Api } from "../api/types";

type Counters = Api["Traffic"]["brokers"][number];

export interface Rates {
  recordsIn: number;
  bytesIn: number;
  bytesOut: number;
  /** Null if nothing was produced. */
  p50Ms: number | null;
  p99Ms: number | null;
}

function quantileMs(buckets: Map<number, number>, quantile: number): number | null {
  const sorted = [...buckets].sort(([a], [b]) => a - b);
  let left = quantile * sorted.reduce((sum, [, count]) => sum + count, 0);
  for (const [upToUs, count] of sorted) {
    left -= count;
    if (count > 0 && left <= 0) return upToUs / 1000;
  }
  return null;
}

/** A broker counts if it is in both readings and has not restarted between them. Null if none does. */
export function ratesBetween(earlier: Counters[], later: Counters[]): Rates | null {
  const byId = new Map(earlier.map((broker) => [broker.id, broker]));
  const rates = { recordsIn: 0, bytesIn: 0, bytesOut: 0 };
  const buckets = new Map<number, number>();
  const add = (upToUs: number, count: number): unknown => buckets.set(upToUs, (buckets.get(upToUs) ?? 0) + count);
  let any = false;
  for (const now of later) {
    const before = byId.get(now.id);
    if (before?.started_ms !== now.started_ms || now.uptime_ms <= before.uptime_ms) continue;
    any = true;
    const seconds = (now.uptime_ms - before.uptime_ms) / 1000;
    rates.recordsIn += (now.records_in - before.records_in) / seconds;
    rates.bytesIn += (now.bytes_in - before.bytes_in) / seconds;
    rates.bytesOut += (now.bytes_out - before.bytes_out) / seconds;
    for (const bucket of now.produce_times) add(bucket.up_to_us, bucket.count);
    for (const bucket of before.produce_times) add(bucket.up_to_us, -bucket.count);
  }
  return any ? { ...rates, p50Ms: quantileMs(buckets, 0.5), p99Ms: quantileMs(buckets, 0.99) } : null;
}
