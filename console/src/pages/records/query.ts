// The query of the records page, which is kept in its address.
import { call, topicPath } from "../../api/client";
import type { Api } from "../../api/types";
import { parseInteger } from "../../lib/address";
import { parseConditions } from "./fields";

export const STARTS = { newest: "Newest", oldest: "Oldest", offset: "Offset", time: "Time" };

export const ENDS = { end: "End", offset: "Offset", time: "Time" };

export const NUMBERS = { int32: "32-bit integer", int64: "64-bit integer", double: "Double" };

export type Query = Omit<Api["RecordQuery"], "start"> & { start: keyof typeof STARTS };

export function queryOf(parameters: URLSearchParams): Query {
  const given = parameters.get("start");
  const start = given === "oldest" || given === "offset" || given === "time" ? given : "newest";
  const query: Query = { start };
  if (start === "offset" || start === "time") query[start] = parseInteger(parameters.get(start)) ?? 0;
  for (const name of ["partition", "until_offset", "until_time"] as const) {
    const number = parseInteger(parameters.get(name));
    if (number !== undefined) query[name] = number;
  }
  for (const name of ["filter", "key_message", "value_message", "key_format", "value_format"] as const) {
    const text = parameters.get(name);
    if (text) query[name] = text;
  }
  const where = parseConditions(parameters.get("where") ?? "");
  if (where?.length) query.where = where;
  const limit = parseInteger(parameters.get("limit"));
  if (limit !== undefined) query.limit = limit;
  if (parameters.has("uncommitted")) query.read_committed = false;
  return query;
}

export function isFiltered({ filter, where }: Query): boolean {
  return Boolean(filter ?? where);
}

export function readRecords(
  topic: string,
  query: Api["RecordQuery"],
  signal?: AbortSignal,
): Promise<Api["RecordPage"]> {
  return call("POST", topicPath(topic, "/records/read"), query, signal);
}
