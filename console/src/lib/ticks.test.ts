import assert from "node:assert/strict";
import { test } from "node:test";
import { timeTicks } from "./ticks";

void test("every span has labels inside it that do not overlap", () => {
  for (const width of [0, 90, 190, 1000])
    for (let span = 30; span <= 3600; span += 7) {
      const from = 1_800_000_001.5 + 13 * span;
      const ticks = timeTicks(from, from + span, width);
      assert.ok(ticks.length > 0 && ticks.every((at) => at >= from && at <= from + span), `${span} s in ${width} px`);
      assert.ok(ticks.slice(1).every((at, i) => ((at - (ticks[i] ?? 0)) / span) * width >= 60));
    }
});

void test("labels are at round times", () => {
  assert.deepEqual(timeTicks(50, 200, 190), [60, 120, 180]);
});
