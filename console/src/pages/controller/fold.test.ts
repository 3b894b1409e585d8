import assert from "node:assert/strict";
import { test } from "node:test";
import { fold } from "./fold";

const BASE = {
  operation: "move",
  running_ms: 1,
  eta_ms: 5,
  step: "copy",
  waits_for: ["a"],
  progress: { unit: "replicas", done: 1, of: 2 },
};

void test("only operations of one kind and topic fold", () => {
  const rows = fold([
    { ...BASE, topic: "t", partition: 0 },
    { ...BASE, topic: "u", partition: 1 },
    { ...BASE, topic: "t", partition: 2, waits_for: ["a", "b"], running_ms: 9, eta_ms: null },
    { ...BASE, topic: "t", partition: 3, operation: "elect" },
    { ...BASE, broker: 1 },
    { ...BASE, broker: 2 },
  ]);
  assert.deepEqual(
    rows.map(({ partitions }) => partitions),
    [[0, 2], [1], [3], [], []],
  );
  const [first] = rows;
  assert.deepEqual([first?.waits_for, first?.running_ms, first?.eta_ms, first?.progress?.of], [["a", "b"], 9, null, 4]);
});
