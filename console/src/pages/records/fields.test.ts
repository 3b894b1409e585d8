import assert from "node:assert/strict";
import { test } from "node:test";
import { looksLikeJson, tokensOf } from "../../lib/json_tokens";
import { fieldTexts, parseColumns, parseConditions, suggestedFields } from "./fields";

const TEXT = String.raw`{"id" : 12345678901234567890, "a.b,": "\":", "items": [{"n": null}, {}, {"n": 1.50}], "id": 2}`;
const RECORD = { key: { text: '{"id":7}' }, value: { text: TEXT } };

void test("tokens keep every character, wherever the text ends", () => {
  for (let end = 0; end <= TEXT.length; ++end)
    assert.equal(Array.from(tokensOf(TEXT.slice(0, end)), ({ text }) => text).join(""), TEXT.slice(0, end));
  assert.deepEqual(
    [...tokensOf('{"a" :["b",-1,true]}')].flatMap(({ kind }) => kind ?? []),
    ["name", "string", "number", "word"],
  );
  assert.deepEqual(["[1, 2]", "[INFO] up", "[2026-03-01] up"].map(looksLikeJson), [true, false, false]);
});

void test("a column has the exact text of its field", () => {
  const fields = suggestedFields([RECORD, { key: null, value: { text: "plain" } }]);
  assert.deepEqual(fields, ["@key.id", "id", '"a.b,"', "items.0.n"]);
  assert.deepEqual(parseColumns(fields.join()), fields);
  assert.deepEqual(
    [...fieldTexts(RECORD, [...fields, "items.2.n", "missing"]).values()],
    ["7", "12345678901234567890", '"\\":"', "null", "1.50"],
  );
});

void test("a truncated number is not shown as a smaller one", () => {
  assert.equal(fieldTexts({ key: null, value: { text: TEXT.slice(0, 12) } }, ["id"]).size, 0);
});

void test("conditions keep their values as text", () => {
  assert.deepEqual(parseConditions(' id>=12345678901234567890 AND "a.b".0 == "x and y" and @key ~ a@b.c '), [
    { part: "value", path: ["id"], op: ">=", value: "12345678901234567890" },
    { part: "value", path: ["a.b", "0"], op: "=", value: "x and y" },
    { part: "key", path: [], op: "~", value: "a@b.c" },
  ]);
  assert.deepEqual(parseConditions(" "), []);
});

void test("a mistyped condition is refused as a whole", () => {
  for (const text of [
    "id",
    "id >=",
    "a = 1 and",
    "a = 1 or b = 2",
    "a = x y",
    "a[0] = 1",
    "a = 'x'",
    "a <> 1",
    'a = "x',
  ])
    assert.equal(parseConditions(text), null, text);
});
