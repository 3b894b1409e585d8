import assert from "node:assert/strict";
import { test } from "node:test";
import { type Verdict, verdictOf } from "./verdict";

function judged(...messages: string[]): Verdict {
  const reasons = messages.map((message) => ({ reason: "", message }));
  return verdictOf({
    healthy: false,
    controller: 1,
    voters: 3,
    brokers: 3,
    partitions: 9,
    placeholders: 2,
    reasons,
    affected_partitions: [],
  });
}

void test("a broker that is down comes before its effects", () => {
  const { headline, problems } = judged("voter 3 lags", "broker 3 is fenced", "9 partitions under-replicated");
  assert.deepEqual([headline, ...problems], ["Broker 3 is down.", "voter 3 lags", "9 partitions under-replicated"]);
  assert.equal(judged("broker 3 is fenced", "broker 12 is fenced").headline, "Brokers 3 and 12 are down.");
});

void test("a warning is neither counted nor listed as a problem", () => {
  assert.deepEqual(judged("a", "b"), {
    headline: "The cluster has 2 problems.",
    problems: ["a", "b"],
    warning: "2 placeholders will hold no data until a broker joins.",
  });
});
