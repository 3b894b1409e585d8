// The query of the records page, which is kept in its address.
import type { Api } from "../../api/types";
import { parseInteger } from "../../lib/address";

export const STARTS = { newest: "Newest", oldest: "Oldest", offset: "Offset", time: "Time" };

export type Query = Omit<Api["RecordQuery"], "start"> & { start: keyof typeof STARTS };

export function queryOf(parameters: URLSearchParams): Query {
  const given = parameters.get("start");
  const start = given === "oldest" || given === "offset" || given === "time" ? given : "newest";
  const query: Query = { start };
  if (start === "offset" || start === "time") query[start] = parseInteger(parameters.get(start)) ?? 0;
  const partition = parseInteger(parameters.get("partition"));
  if (partition !== undefined) query.partition = partition;
  const filter = parameters.get("filter");
  if (filter) query.filter = filter;
  const limit = parseInteger(parameters.get("limit"));
  if (limit !== undefined) query.limit = limit;
  if (parameters.has("read_committed")) query.read_committed = true;
  return query;
}
