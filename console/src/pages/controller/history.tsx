// One partition's transitions, with their causes.
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { FAST_PACE_MS } from "../../api/context";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { type Address, links, parseInteger, queryText } from "../../lib/address";
import { brokerList, time } from "../../lib/format";
import { submitted, TextField } from "../../parts/fields";
import { Card, Facts, TopicLink } from "../../parts/layout";
import { Badge, Empty, Loaded } from "../../parts/states";
import { Table } from "../../parts/table";
import { describeState } from "./machines";
import { operationLabel } from "./operations";

type Shape = Api["PartitionShape"];

const ASPECTS: Record<string, (shape: Shape) => string> = {
  Leader: ({ leader }) => (leader < 0 ? "none" : String(leader)),
  Replicas: ({ replicas }) => brokerList(replicas),
  ISR: ({ isr }) => brokerList(isr),
  Adding: ({ adding = [] }) => brokerList(adding),
  Removing: ({ removing = [] }) => brokerList(removing),
};

function StateBadge({ state, prefix = "" }: { state: string; prefix?: string }): VNode {
  const { label, tone } = describeState(state);
  return <Badge tone={tone}>{prefix + label}</Badge>;
}

/** For a record that changes neither the leader, the ISR nor the replicas. */
function otherChange(data: unknown): string {
  const fields = JSON.stringify(data ?? {});
  if (/"hand_?over":\s*1/i.test(fields)) return "The leader is to hand over, once the next one has all its records";
  if (/"slack"/i.test(fields)) return "How many replicas may lag behind an acknowledgement";
  return /"directories":\s*\[/i.test(fields) ? "The log directory of a replica" : "Only what its record shows";
}

function Changes({ before, after, data }: { before: Shape | undefined; after: Shape; data: unknown }): VNode {
  const changed = Object.entries(ASPECTS).filter(([, show]) => show(after) !== (before ? show(before) : "none"));
  return (
    <div class="changes">
      {!changed.length && data !== undefined && <span class="muted">{otherChange(data)}</span>}
      {changed.map(([name, show]) => (
        <span key={name}>
          <span class="muted">{name}</span> {before && `${show(before)} → `}
          <strong>{show(after)}</strong>
        </span>
      ))}
    </div>
  );
}

function ReplicaChanges({ transition }: { transition: Api["Transition"] }): VNode {
  return (
    <>
      {transition.replica_transitions?.map(({ broker, states }) => (
        <div key={broker} class="replica-change">
          <span class="muted">Replica {broker}</span> {states.map((state) => describeState(state).label).join(" → ")}
        </div>
      ))}
    </>
  );
}

function ReassignmentSteps({ transitions }: { transitions: Api["Transition"][] }): VNode | null {
  const steps = transitions.flatMap(({ offset, reassignment_steps }) =>
    (reassignment_steps ?? []).map((step) => ({ ...step, offset })),
  );
  if (!steps.length) return null;
  return (
    <Card title="Reassignment steps" aside={<span class="muted">Oldest first</span>}>
      <Table
        rows={steps}
        rowKey={({ offset, step, action }) => `${offset} ${step ?? action}`}
        columns={[
          { title: "Step", cell: ({ step }) => step ?? "" },
          { title: "Replicas", cell: ({ replicas }) => brokerList(replicas) },
          { title: "Leader", cell: ({ leader }) => (leader < 0 ? "none" : leader) },
          { title: "ISR", cell: ({ isr }) => brokerList(isr) },
          { title: "Action", cell: ({ action }) => action },
          { title: "Record", cell: ({ offset }) => `offset ${offset}` },
        ]}
      />
    </Card>
  );
}

function Step({ transition }: { transition: Api["Transition"] }): VNode {
  const { cause, broker, crashed, before, after, record, data, offset } = transition;
  const states = [...new Set(transition.states)];
  return (
    <li class={describeState(states.at(-1) ?? "").tone}>
      <header>
        <strong>{operationLabel(cause)}</strong>
        {broker !== undefined && <span>{crashed ? `broker ${broker} crashed` : `broker ${broker}`}</span>}
        {states.length > 1 && (
          <span class="muted">{states.map((state) => describeState(state).label).join(" → ")}</span>
        )}
        {!transition.committed && <Badge tone="warn">Not committed</Badge>}
        <time class="muted">{time(transition.at_ms)}</time>
      </header>
      {after && <Changes before={before} after={after} data={data} />}
      <ReplicaChanges transition={transition} />
      {record !== undefined && (
        <details>
          <summary>
            {record} at offset {offset}
          </summary>
          <pre>{JSON.stringify(data, null, 2)}</pre>
        </details>
      )}
    </li>
  );
}

function PartitionHistory({ topic, partition }: { topic: string; partition: number }): VNode {
  const polled = usePoll<Api["PartitionHistory"]>(
    `/controller/history${queryText({ topic, partition })}`,
    FAST_PACE_MS,
  );
  return (
    <Loaded from={polled}>
      {({ state, now, replicas = [], transitions }) => (
        <>
          <Facts
            facts={[
              ["Topic", <TopicLink key="topic" topic={topic} />],
              ["State", <StateBadge key="state" state={state} />],
              ["Leader", now && now.leader >= 0 ? `Broker ${now.leader}, epoch ${now.leader_epoch}` : "none"],
              ["ISR", brokerList(now?.isr ?? [])],
              [
                "Replicas",
                <span key="replicas" class="badges">
                  {replicas.map(({ broker, state: replica }) =>
                    broker < 0 ? (
                      <Badge key={broker} tone="warn">
                        Placeholder
                      </Badge>
                    ) : (
                      <StateBadge key={broker} state={replica} prefix={`${broker}: `} />
                    ),
                  )}
                </span>,
              ],
            ]}
          />
          <ReassignmentSteps transitions={transitions} />
          <Card title="Transitions" aside={<span class="muted">Newest first</span>}>
            {transitions.length ? (
              <ol class="timeline">
                {[...transitions].reverse().map((transition) => (
                  <Step key={transition.offset} transition={transition} />
                ))}
              </ol>
            ) : (
              <Empty title="No recent transitions">
                The controller keeps them in memory, so a failover clears them.
              </Empty>
            )}
            {transitions.length > 0 && transitions[0]?.before !== undefined && (
              <p class="muted">
                The history begins here. The controller keeps only its newest entries, and a failover clears them.
              </p>
            )}
          </Card>
        </>
      )}
    </Loaded>
  );
}

export function History({ address }: { address: Address }): VNode {
  const topic = address.query.get("topic") ?? "";
  const partition = parseInteger(address.query.get("partition")) ?? 0;
  const [draft, setDraft] = useState({ topic, partition: String(partition) });
  useEffect(() => setDraft({ topic, partition: String(partition) }), [topic, partition]);
  const show = (): void => {
    location.hash = links.history(draft.topic.trim(), parseInteger(draft.partition) ?? 0);
  };
  return (
    <>
      <form class="toolbar" onSubmit={submitted(show)}>
        <TextField
          label="Topic"
          required
          value={draft.topic}
          onChange={(text) => setDraft({ ...draft, topic: text })}
        />
        <TextField
          label="Partition"
          kind="integer"
          required
          value={draft.partition}
          onChange={(text) => setDraft({ ...draft, partition: text })}
        />
        <button class="primary">Show</button>
      </form>
      {topic ? (
        <PartitionHistory key={`${topic} ${partition}`} topic={topic} partition={partition} />
      ) : (
        <Empty title="Choose a partition">
          Its history shows each change of leader, ISR and replica states, with the cause.
        </Empty>
      )}
    </>
  );
}
