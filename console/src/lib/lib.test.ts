import assert from "node:assert/strict";
import { test } from "node:test";
import { href, parseAddress, parseInteger } from "./address";
import { bytesOf, fromHex, hexDump, indentJson, parsePairs } from "./data";
import { bytes, duration, ranges, time, visible } from "./format";
import { ratesBetween } from "./rates";
import { rightsOf } from "./rights";

void test("an address keeps any text", () => {
  const text = "a/b?c=d&e #+%ü";
  const { path, query } = parseAddress(href(["topics", text], { id: text, empty: "", unset: undefined }));
  assert.deepEqual(path, ["topics", text]);
  assert.deepEqual(Object.fromEntries(query), { id: text, empty: "" });
  assert.deepEqual(parseAddress("#/topics/%zz").path, ["topics", "%zz"]);
});

void test("an integer is never rounded", () => {
  assert.deepEqual([" 7 ", "-3", "", "1.5", "1e3", "9007199254740993"].map(parseInteger), [
    7,
    -3,
    ...Array<undefined>(4).fill(undefined),
  ]);
});

void test("JSON is indented without a change to its tokens", () => {
  assert.equal(
    indentJson('{"id":12345678901234567890,"id":[1.50,{}],"s":"a\\",{"}'),
    '{\n  "id": 12345678901234567890,\n  "id": [\n    1.50,\n    {}\n  ],\n  "s": "a\\",{"\n}',
  );
  assert.equal(indentJson("{broken"), null);
  assert.equal(indentJson("[".repeat(1000) + "]".repeat(1000)), null);
});

void test("hex goes both ways", () => {
  assert.equal(hexDump(bytesOf(fromHex("00 4F\nff"))), `000000  ${"00 4f ff".padEnd(48)} .O.`);
  assert.throws(() => fromHex("0"));
  assert.throws(() => fromHex("0x"));
});

void test("pairs are split at the first equals sign", () => {
  assert.deepEqual(parsePairs("a = b=c\r\n\r\nd="), [
    ["a", "b=c"],
    ["d", ""],
  ]);
  assert.throws(() => parsePairs("retention.ms"));
});

void test("control characters become visible", () => {
  assert.equal(visible("a\u202eb\u001b\n"), "a\\u202eb\\u001b\n");
});

void test("sizes are written as the commands write them", () => {
  assert.deepEqual([0, 1023, 1024, 1280, 1792, 200 * 2 ** 20].map(bytes), [
    "0 B",
    "1023 B",
    "1.0 KiB",
    "1.2 KiB",
    "1.8 KiB",
    "200.0 MiB",
  ]);
});

void test("numbers change their unit before they need four digits", () => {
  assert.deepEqual([0.25, 1500, 3_660_000, 604_800_000].map(duration), ["0.25 ms", "1.5 s", "1 h 1 min", "7 days"]);
  assert.equal(ranges([5, 0, 1, 2]), "0–2, 5");
  assert.deepEqual([-1, 9e18].map(time), ["-1", "9000000000000000000"]);
});

void test("a restarted broker does not count in the rates", () => {
  const counters = (id: number, started: number, uptime: number, fast: number, slow: number) => ({
    id,
    started_ms: started,
    uptime_ms: uptime,
    records_in: fast + slow,
    bytes_in: 10 * (fast + slow),
    bytes_out: 0,
    produce_times: [
      { up_to_us: 1000, count: fast },
      { up_to_us: 8000, count: slow },
    ],
  });
  const earlier = [counters(1, 0, 1000, 0, 500), counters(2, 0, 1000, 900, 0)];
  const later = [counters(1, 0, 3000, 90, 510), counters(2, 7, 2000, 1, 0)];
  assert.deepEqual(ratesBetween(earlier, later), { recordsIn: 50, bytesIn: 500, bytesOut: 0, p50Ms: 1, p99Ms: 8 });
  assert.equal(ratesBetween(earlier, earlier), null);
});

void test("only a known denial or a restriction refuses an operation", () => {
  const rights = rightsOf("this topic", ["ALTER_CONFIGS"], null);
  assert.equal(rights.refusal("ALTER_CONFIGS"), "You need AlterConfigs on this topic.");
  assert.equal(rights.refusal("ALTER"), null);
  assert.equal(rightsOf("this topic", undefined, null).refusal("READ"), null);
  assert.equal(rightsOf("this topic", [], "Read-only.").refusal("READ"), "Read-only.");
});
