import assert from "node:assert/strict";
import { test } from "node:test";
import { INITIAL, MAX_KEPT, withOlderPage, withPage } from "./kept";

function page(offsets: number[], warnings: string[] = []) {
  const records = offsets.map((offset) => ({
    partition: 0,
    offset,
    timestamp: 0,
    key: null,
    value: null,
    headers: [],
  }));
  return {
    topic_id: "id",
    records,
    positions: [{ partition: 0, offset: Math.max(...offsets) + 1 }],
    older: [],
    remaining: 0,
    scanned: offsets.length,
    warnings,
  };
}

void test("a jump keeps earlier records and warnings of gaps, and repeats no record", () => {
  const state = withPage(
    withPage(INITIAL, page([1, 2], ["a gap", "Partition 1 could not be read: there is no leader."]), false),
    page([2, 9]),
    true,
  );
  assert.deepEqual(
    state.records.map(({ offset }) => offset),
    [1, 2, 9],
  );
  assert.deepEqual([state.warnings, state.skipped], [["a gap"], true]);
});

void test("the oldest records are dropped first", () => {
  const state = withPage(withPage(INITIAL, page([...Array(MAX_KEPT).keys()]), false), page([MAX_KEPT]), false);
  assert.deepEqual([state.records.length, state.records[0]?.offset], [MAX_KEPT, 1]);
  assert.deepEqual(state.older, [{ partition: 0, offset: 1 }]);
});

void test("records that paging backwards drops can be read again", () => {
  const full = withPage(INITIAL, page(Array.from({ length: MAX_KEPT }, (_, index) => index + 2)), false);
  const state = withOlderPage(full, page([0, 1]));
  assert.deepEqual(
    [state.records[0]?.offset, state.newer, state.remaining],
    [0, [{ partition: 0, offset: MAX_KEPT }], 2],
  );
});
