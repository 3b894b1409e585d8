// What the pages of groups and transactions share.
import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { ranges } from "../../lib/format";
import { TopicLink } from "../../parts/layout";
import { Badge } from "../../parts/states";

const MAX_TOPICS = 10;

export function GroupState({ state }: { state: string }): VNode {
  const isIdle = state === "Empty" || state === "Dead";
  return <Badge tone={state === "Stable" ? "good" : isIdle ? "plain" : "warn"}>{state}</Badge>;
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
