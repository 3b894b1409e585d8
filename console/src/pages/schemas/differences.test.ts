import assert from "node:assert/strict";
import { test } from "node:test";
import { differences, shownText } from "./differences";

function numbered(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `line ${i + 1}`);
}

void test("a line has its number in each text that contains it", () => {
  assert.deepEqual(differences("a\n-b\nc", "a\n+b\n\nc"), [
    { kind: "equal", text: "a", before: 1, after: 1 },
    { kind: "removed", text: "-b", before: 2 },
    { kind: "added", text: "+b", after: 2 },
    { kind: "added", text: "", after: 3 },
    { kind: "equal", text: "c", before: 3, after: 4 },
  ]);
  assert.deepEqual(differences("", "a"), [{ kind: "added", text: "a", after: 1 }]);
});

void test("the kind of line end is no difference", () => {
  assert.deepEqual(differences(shownText("a\r\nb\r\n"), shownText("a\nb")), []);
});

void test("of a long text, only the changes and three lines around them remain", () => {
  const lines = numbered(2000);
  const changed = lines.map((line, i) => (i === 9 || i === 1500 ? "other" : line));
  const found = differences(lines.join("\n"), changed.join("\n"));
  const change = ["equal", "equal", "equal", "removed", "added", "equal", "equal", "equal"];
  assert.deepEqual(
    found?.map(({ kind }) => kind),
    [...change, "gap", ...change],
  );
  assert.deepEqual(found.at(-4), { kind: "added", text: "other", after: 1501 });
});

void test("the comparison of long texts in another order is given up", () => {
  const lines = numbered(100_000);
  assert.equal(differences(lines.join("\n"), lines.reverse().join("\n")), undefined);
});
