// What a topic's page derives from its address, its totals and its configuration.
import type { Api } from "../../api/types";
import { bytes, duration } from "../../lib/format";

/** For an address without a tab. Bookmarks with the parameters of the partitions' table lead there. */
export function defaultTab(query: URLSearchParams, mayRead: boolean): "records" | "partitions" {
  return mayRead && !query.has("from") && !query.has("problems") ? "records" : "partitions";
}

type Reading = Pick<Api["TopicSummary"], "id" | "at_ms" | "end_offsets">;

/** Offsets per second. Null if an end is unknown, or the topic was truncated or created again. */
export function rateBetween(earlier: Reading, later: Reading): number | null {
  if (earlier.id !== later.id || earlier.end_offsets === null || later.end_offsets === null) return null;
  if (later.at_ms <= earlier.at_ms || later.end_offsets < earlier.end_offsets) return null;
  return (1000 * (later.end_offsets - earlier.end_offsets)) / (later.at_ms - earlier.at_ms);
}

export function retentionOf(configs: Record<string, string | null>): string {
  const policy = configs["cleanup.policy"] ?? "";
  const ms = Number(configs["retention.ms"] ?? -1);
  const size = Number(configs["retention.bytes"] ?? -1);
  const limits = [ms >= 0 && Number.isSafeInteger(ms) && duration(ms), size >= 0 && `${bytes(size)} per partition`];
  const parts = [
    policy.includes("compact") && "Compacted",
    policy.includes("delete") && limits.filter(Boolean).join(" or "),
  ];
  return parts.filter(Boolean).join(", ") || "Forever";
}
