import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { useHealth } from "../../api/use_health";
import type { Polled } from "../../api/use_poll";
import { href } from "../../lib/address";
import { brokerList, capitalized, visible } from "../../lib/format";
import { PartitionLink } from "../../parts/layout";
import type { Tone } from "../../parts/states";
import { PagedTable, partitionKey } from "../../parts/table";
import { verdictOf } from "./verdict";

const MAX_LISTED = 100;

/** Bad if some clients cannot work. */
function toneOf(health: Api["Health"]): Tone {
  if (health.healthy) return health.placeholders ? "warn" : "good";
  const blocked = health.affected_partitions.some((p) => p.leader === null || p.isr.length < p.min_isr);
  return blocked || health.controller === null ? "bad" : "warn";
}

function Affected({ partitions }: { partitions: Api["Health"]["affected_partitions"] }): VNode {
  return (
    <details>
      <summary>{partitions.length < MAX_LISTED ? "Affected partitions" : `The ${MAX_LISTED} worst partitions`}</summary>
      <PagedTable
        rows={partitions}
        rowKey={partitionKey}
        columns={[
          { title: "Partition", cell: (p) => <PartitionLink topic={p.topic} partition={p.partition} /> },
          { title: "Problem", cell: (p) => p.reason.replaceAll("_", " ") },
          { title: "Leader", cell: (p) => p.leader ?? "none" },
          { title: "Replicas", cell: (p) => brokerList(p.replicas) },
          { title: "ISR", cell: (p) => brokerList(p.isr) },
          { title: "Min ISR", class: "number", cell: (p) => p.min_isr },
        ]}
      />
    </details>
  );
}

/** The overview's verdict in one line, for the other pages. */
export function OutageBanner(): VNode | null {
  const { data: health, error } = useHealth();
  if (error || !health || health.healthy) return null;
  const { headline, problems } = verdictOf(health);
  const only = problems.length === 1 && health.controller !== null ? problems[0] : undefined;
  return (
    <section class={`notice ${toneOf(health)}`} aria-label="Outage" aria-live="assertive">
      <strong>{headline}</strong> {only && `${capitalized(visible(only))}. `}
      <a href={href([])}>See the overview</a>
    </section>
  );
}

export function Health({ polled: { data, error } }: { polled: Polled<Api["Health"]> }): VNode {
  // An old verdict must not look current.
  const health = error ? undefined : data;
  const unknown = error ? "The cluster’s health is unknown." : "Checking the cluster’s health…";
  const verdict = health && verdictOf(health);
  const reasons = verdict?.problems ?? (error ? [error.message] : []);
  return (
    <section class={`health ${health ? toneOf(health) : "plain"}`} aria-label="Health">
      <h2 aria-live="polite">{verdict?.headline ?? unknown}</h2>
      {reasons.length > 0 && (
        <ul>
          {reasons.map((reason) => (
            <li key={reason}>{capitalized(visible(reason))}</li>
          ))}
        </ul>
      )}
      {verdict?.warning && <p>{verdict.warning}</p>}
      {health && health.affected_partitions.length > 0 && <Affected partitions={health.affected_partitions} />}
    </section>
  );
}
