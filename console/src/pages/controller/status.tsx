import type { VNode } from "preact";
import { FAST_PACE_MS } from "../../api/context";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { capitalized, counted, duration, integer, time, visible } from "../../lib/format";
import { Card, Facts, PartitionLink } from "../../parts/layout";
import { Badge, Empty, Loaded, Notice } from "../../parts/states";
import { PagedTable, partitionKey, Table } from "../../parts/table";
import { Diagram } from "./diagram";
import { PARTITION_MACHINE, REPLICA_MACHINE } from "./machines";
import { Operations } from "./operations";

const MAX_OF_A_KIND = 1000; // operations in the controller's status

function SlowReplicas({ list }: { list: Api["SlowReplicaList"] }): VNode {
  if (!list.topics) return <Empty title="No topic that you can see sets quorum.required.acks" />;
  if (!list.total)
    return <Empty title={`No replica lags in ${counted(list.partitions, "partition")} with quorum acknowledgements`} />;
  return (
    <PagedTable
      rows={list.replicas}
      rowKey={(replica) => `${partitionKey(replica)} ${replica.broker}`}
      columns={[
        { title: "Partition", cell: ({ topic, partition }) => <PartitionLink topic={topic} partition={partition} /> },
        { title: "Replica", cell: ({ broker }) => `Broker ${broker}` },
        { title: "ISR", cell: ({ in_sync }) => (in_sync ? "In the ISR" : <Badge tone="warn">Out of the ISR</Badge>) },
        { title: "Required acks", class: "number", cell: ({ required_acks }) => required_acks },
        { title: "Records behind", class: "number", cell: ({ lag }) => (lag === null ? "No response" : integer(lag)) },
      ]}
    />
  );
}

function Crashes({ crashes }: { crashes: Api["ControllerStatus"]["detected_crashes"] }): VNode {
  return (
    <Card title="Detected crashes" aside={<span class="muted">{integer(crashes.count)} under this controller</span>}>
      <Table
        rows={[...crashes.last].reverse()}
        rowKey={({ broker, at_ms }) => `${broker} ${at_ms}`}
        columns={[
          { title: "Time", class: "tight", cell: ({ at_ms }) => time(at_ms) },
          { title: "Broker", class: "tight", cell: ({ broker }) => broker },
          { title: "Evidence", cell: ({ evidence }) => visible(evidence) },
        ]}
      />
    </Card>
  );
}

function ControllerFacts({ status }: { status: Api["ControllerStatus"] }): VNode {
  const { active = 0, fenced = 0, in_controlled_shutdown: stopping = 0 } = status.brokers;
  const placeholders = status.vacancies.vacancies;
  const brokers = [`${active} active`, fenced > 0 && `${fenced} fenced`, stopping > 0 && `${stopping} stopping`];
  return (
    <Facts
      facts={[
        ["Active controller", `Node ${status.node_id}`],
        ["Epoch", status.epoch],
        ["Active for", duration(status.active_ms)],
        ["Committed offset", integer(status.committed_end_offset)],
        ["Brokers", brokers.filter(Boolean).join(", ")],
        [
          "Placeholders",
          placeholders ? (
            <Badge key="count" tone="warn">
              {counted(placeholders, "placeholder")}
            </Badge>
          ) : (
            0
          ),
        ],
        ["Healing", capitalized(status.healing?.state ?? "off")],
      ]}
    />
  );
}

function QuorumTopics(): VNode {
  const slow = usePoll<Api["SlowReplicaList"]>("/slow-replicas");
  const { total = 0, replicas = [] } = slow.data ?? {};
  const part = total > replicas.length && `The slowest ${replicas.length} of ${integer(total)}`;
  return (
    <Card title="Slow replicas of quorum topics" aside={<span class="muted">{part}</span>}>
      <Loaded from={slow}>{(list) => <SlowReplicas list={list} />}</Loaded>
    </Card>
  );
}

export function Status(): VNode {
  const polled = usePoll<Api["ControllerStatus"]>("/controller", FAST_PACE_MS);
  return (
    <>
      <Loaded from={polled}>
        {(status) => (
          <>
            <ControllerFacts status={status} />
            {status.degraded_brokers?.map(({ broker, cause, for_ms }) => (
              <Notice key={broker} tone="bad">
                Broker {broker} has been degraded for {duration(for_ms)}: {visible(cause)}.
              </Notice>
            ))}
            {status.demoted_brokers?.map((broker) => (
              <Notice key={broker} tone="warn">
                Broker {broker} is demoted. It leads only if no other replica can.
              </Notice>
            ))}
            {status.healing?.waits_for.map((cause) => (
              <Notice key={cause} tone={status.healing?.state === "paused" ? "bad" : "warn"}>
                Healing waits: {visible(cause)}.
              </Notice>
            ))}
            {status.refused_transitions.count > 0 && (
              <Notice tone="bad">
                The controller refused {counted(status.refused_transitions.count, "illegal transition")}. The last:{" "}
                {visible(status.refused_transitions.last.at(-1) ?? "")}
              </Notice>
            )}
            <div class="columns diagrams">
              <Card title="Partition states">
                <Diagram machine={PARTITION_MACHINE} counts={status.partitions} />
              </Card>
              <Card title="Replica states">
                <Diagram machine={REPLICA_MACHINE} counts={status.replicas} />
              </Card>
            </div>
            <Card
              title="Running operations"
              aside={
                status.operations.length >= MAX_OF_A_KIND && (
                  <span class="muted">At most {integer(MAX_OF_A_KIND)} of each kind are listed</span>
                )
              }
            >
              <Operations operations={status.operations} />
            </Card>
            {status.detected_crashes.count > 0 && <Crashes crashes={status.detected_crashes} />}
          </>
        )}
      </Loaded>
      <QuorumTopics />
    </>
  );
}
