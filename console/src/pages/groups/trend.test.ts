import assert from "node:assert/strict";
import { test } from "node:test";
import { LagSamples, type Trend, trendOf } from "./trend";

/** The lags are two seconds apart. */
function judged(ageMs: number | null, ...lags: number[]): Trend {
  const samples = new LagSamples();
  lags.forEach((lag, i) => samples.add(2000 * i, [["g", lag]]));
  return trendOf({ lag: lags.at(-1) ?? null, oldest_unread_age_ms: ageMs }, samples.of("g"));
}

void test("a lag that rises between commits grows", () => {
  assert.equal(judged(20_000, 100, 140, 180, 120, 160, 200), "growing");
  assert.equal(judged(20_000, 100, 140), "fine");
});

void test("the lag between two commits of a group that keeps up is fine", () => {
  assert.equal(judged(5000, 0, 40, 80, 10, 50, 90), "fine");
});

void test("an old backlog is behind also while it shrinks or stands still", () => {
  assert.equal(judged(90_000, 900, 800, 700, 600, 500, 400), "behind");
  assert.equal(judged(90_000, 5, 5, 5, 5, 5, 5), "behind");
});

void test("a lag without an age is not called fine", () => {
  assert.deepEqual([judged(null, 5), judged(null, 0), judged(null)], ["unknown", "fine", "unknown"]);
});

void test("samples of a group that is no longer shown are forgotten", () => {
  const samples = new LagSamples();
  samples.add(0, [["g", 1]]);
  samples.add(60_000, [["other", 1]]);
  assert.deepEqual(samples.of("g"), []);
});
