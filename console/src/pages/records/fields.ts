// Fields of JSON keys and values: how users name them, and where they are in a record.
// src/console/api/records/field_filter.cc finds the fields of conditions by the same rules.
import type { Api } from "../../api/types";
import { looksLikeJson, tokensOf } from "../../lib/json_tokens";

type Condition = Api["FieldCondition"];

const QUOTED = String.raw`"(?:[^"\\]|\\.)*"`;
const BARE = String.raw`[^\s".,=!<>~@[\]]+`;
const NAME = `(?:${QUOTED}|${BARE})`;
const FIELD = String.raw`(?:@key|@value|${NAME})(?:\.${NAME})*`;
const CONDITION = String.raw`(${FIELD})\s*(==|!=|<=|>=|[=<>~])\s*(${QUOTED}|[^\s"'=<>~](?:(?!&&|\|\|)[^\s<>=])*)(?:\s+and\s+|$)`;
const IS_BARE = new RegExp(`^${BARE}$`);
const MAX_DEPTH = 16;
const MAX_SCANNED_FIELDS = 10_000;
const MAX_SUGGESTED = 200;

function unquoted(text: string): string {
  try {
    return text.startsWith('"') ? (JSON.parse(text) as string) : text;
  } catch {
    return text.slice(1, -1);
  }
}

/** Reads `total > 10 and customer.name = "A B"`. Null if the text has another form. */
export function parseConditions(typed: string): Condition[] | null {
  const text = typed.trim();
  const matches = [...text.matchAll(new RegExp(CONDITION, "giy"))];
  if (matches.map(([whole]) => whole).join("") !== text) return null;
  // Such as 1,000 or 10k, which would be compared as text.
  const isOddNumber = (value: string): boolean =>
    /^-?[\d.]/.test(value) && !/^\d{4}-\d\d|^\d\d:\d\d/.test(value) && Number.isNaN(Number(value));
  if (matches.some(([, , op = "", value = ""]) => /[<>]/.test(op) && isOddNumber(value))) return null;
  return matches.map(([, field = "", op, value = ""]) => ({
    part: /^@key/i.test(field) ? "key" : "value",
    path: (field.replace(/^@\w+/, "").match(new RegExp(NAME, "g")) ?? []).map(unquoted),
    op: (op === "==" ? "=" : op) as Condition["op"],
    value: unquoted(value),
  }));
}

/** The fields of a list with commas. */
export function parseColumns(text: string): string[] {
  return [...new Set(text.match(new RegExp(FIELD, "g")))];
}

/** Each string, number and word of a key or a value, with the name of its field. */
function* leavesOf(data: Api["Data"], prefix: string): Generator<[string, string]> {
  const json = data?.decoded?.json ?? data?.text ?? "";
  if (!looksLikeJson(json)) return;
  const path: (string | number)[] = [];
  let leaf: string | undefined; // counts only when a separator follows, because the text may end within it
  for (const { text, kind } of tokensOf(json)) {
    if (kind === "name") {
      const name = unquoted(text);
      path.splice(-1, 1, IS_BARE.test(name) ? name : JSON.stringify(name));
    } else if (kind) {
      leaf = text;
    } else if (text === "{" || text === "[") {
      path.push(0);
    } else if (",]}".includes(text)) {
      if (leaf !== undefined && path.length <= MAX_DEPTH) yield [prefix + path.join("."), leaf];
      leaf = undefined;
      const last = path.pop();
      if (last === undefined) return;
      if (text === ",") path.push(typeof last === "number" ? last + 1 : last);
    }
  }
}

type Parts = Pick<Api["Record"], "key" | "value">;

function* fieldsOf({ key, value }: Parts): Generator<[string, string]> {
  yield* leavesOf(key, "@key.");
  yield* leavesOf(value, "");
}

/** The JSON text of each of these fields that the record has. The first of two with the same name counts. */
export function fieldTexts(record: Parts, fields: string[]): Map<string, string> {
  const found = new Map<string, string>();
  for (const [field, text] of fieldsOf(record)) {
    if (fields.includes(field) && !found.has(field)) found.set(field, text);
    if (found.size === fields.length) break;
  }
  return found;
}

/** The fields of these records, or of the first ones if they are large. An array contributes its first element. */
export function suggestedFields(records: Parts[]): string[] {
  const fields = new Set<string>();
  let scanned = 0;
  for (const record of records)
    for (const [field] of fieldsOf(record)) {
      if (!/(^|\.)[1-9]\d*(\.|$)/.test(field)) fields.add(field);
      if (fields.size === MAX_SUGGESTED || ++scanned === MAX_SCANNED_FIELDS) return [...fields];
    }
  return [...fields];
}
