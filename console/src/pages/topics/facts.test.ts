import assert from "node:assert/strict";
import { test } from "node:test";
import { defaultTab, rateBetween, retentionOf } from "./facts";

void test("a topic opens on its records if they can be read", () => {
  const tabs = ["", "from=50", "problems=true"].map((query) => defaultTab(new URLSearchParams(query), true));
  assert.deepEqual(tabs, ["records", "partitions", "partitions"]);
  assert.equal(defaultTab(new URLSearchParams(), false), "partitions");
});

void test("a rate needs two readings of the same log", () => {
  const earlier = { id: "a", at_ms: 1000, end_offsets: 10 };
  const later = { id: "a", at_ms: 3000, end_offsets: 15 };
  assert.equal(rateBetween(earlier, later), 2.5);
  for (const change of [{ id: "b" }, { at_ms: 1000 }, { end_offsets: 9 }, { end_offsets: null }])
    assert.equal(rateBetween(earlier, { ...later, ...change }), null);
});

void test("retention limits count only with the delete policy", () => {
  const of = (policy: string, ms: string, size: string): string =>
    retentionOf({ "cleanup.policy": policy, "retention.ms": ms, "retention.bytes": size });
  assert.equal(of("delete", "3600000", "1024"), "1 h or 1.0 KiB per partition");
  assert.equal(of("compact", "3600000", "1024"), "Compacted");
  assert.equal(of("compact,delete", "3600000", "-1"), "Compacted, 1 h");
  assert.equal(of("delete", "-1", "-1"), "Forever");
  assert.equal(of("", "3600000", "-1"), "Forever");
});
