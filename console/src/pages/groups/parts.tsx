// What the pages of groups and transactions share.
import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { links } from "../../lib/address";
import { duration, ranges } from "../../lib/format";
import { Name, TopicLink } from "../../parts/layout";
import { Badge } from "../../parts/states";
import { fallsBehind, type Lag, type Trend } from "./trend";

const MAX_TOPICS = 10;

export function GroupLink({ id }: { id: string }): VNode {
  return (
    <a href={links.group(id)}>
      <Name text={id} />
    </a>
  );
}

/** It is green only for a stable group that keeps up. */
export function GroupState({ state, trend }: { state: string; trend: Trend }): VNode {
  const isCalm = ["Stable", "Empty", "Dead"].includes(state);
  return (
    <span class="badges">
      <Badge tone={state === "Stable" && trend === "fine" ? "good" : isCalm ? "plain" : "warn"}>{state}</Badge>
      {fallsBehind(trend) && <Badge tone="warn">{trend === "growing" ? "Lag grows" : "Behind"}</Badge>}
    </span>
  );
}

export function unreadAge({ oldest_unread_age_ms: age }: Lag): string {
  return age === 0 ? "none" : duration(age);
}

export function offsetTitle({ type }: Api["Group"]): string {
  return type === "share" ? "Start offset" : "Committed";
}

export function Assignment({ assignment }: { assignment: Api["Assignment"] }): VNode {
  if (!assignment.length) return <span class="muted">none</span>;
  return (
    <>
      {assignment.slice(0, MAX_TOPICS).map(({ topic, partitions }) => (
        <div key={topic}>
          <TopicLink topic={topic} /> [{ranges(partitions)}]
        </div>
      ))}
      {assignment.length > MAX_TOPICS && <div class="muted">and {assignment.length - MAX_TOPICS} more</div>}
    </>
  );
}
