import assert from "node:assert/strict";
import { test } from "node:test";
import { outageOf } from "./outage";

const NOW = 1_800_000_000_000;
const CRASHES = { count: 1, last: [{ broker: 3, at_ms: 0, evidence: "its port refuses connections" }] };

void test("an earlier crash is no evidence for a later shutdown", () => {
  const of = (cause: "crash" | "shutdown"): string =>
    outageOf(3, { active_ms: 0, detected_crashes: CRASHES, fenced_brokers: [{ broker: 3, cause, for_ms: 0 }] }, NOW)
      .why;
  assert.match(of("crash"), /refuses connections/);
  assert.equal(of("shutdown"), "It was stopped with a controlled shutdown.");
});

void test("a broker that an earlier controller fenced has only a latest time", () => {
  const fenced = [{ broker: 3, cause: "unknown" as const, for_ms: null }];
  const { since } = outageOf(3, { active_ms: 300_000, detected_crashes: CRASHES, fenced_brokers: fenced }, NOW);
  assert.match(since, /^Before .* \(5 min ago\)/);
  assert.equal(outageOf(3, undefined, NOW).since, "Unknown");
});
