import assert from "node:assert/strict";
import { test } from "node:test";
import { INITIAL, MAX_KEPT, withPage } from "./kept";

function page(offsets: number[], warnings: string[] = []) {
  const records = offsets.map((offset) => ({
    partition: 0,
    offset,
    timestamp: 0,
    key: null,
    value: null,
    headers: [],
  }));
  return { topic_id: "id", records, positions: [], remaining: 0, scanned: offsets.length, warnings };
}

void test("a jump keeps earlier records and warnings, and repeats no record", () => {
  const state = withPage(withPage(INITIAL, page([1, 2], ["a gap"]), false), page([2, 9]), true);
  assert.deepEqual(
    state.records.map(({ offset }) => offset),
    [1, 2, 9],
  );
  assert.deepEqual([state.warnings, state.skipped], [["a gap"], true]);
});

void test("the oldest records are dropped first", () => {
  const state = withPage(withPage(INITIAL, page([...Array(MAX_KEPT).keys()]), false), page([MAX_KEPT]), false);
  assert.deepEqual([state.records.length, state.records[0]?.offset], [MAX_KEPT, 1]);
});
