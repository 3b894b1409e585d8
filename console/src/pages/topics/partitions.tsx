// A topic's partitions as a grid of replicas by broker.
import type { VNode } from "preact";
import { topicPath } from "../../api/client";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { type Address, links, queryText } from "../../lib/address";
import { bytes, compact, counted, integer } from "../../lib/format";
import type { Rights } from "../../lib/rights";
import { changeQuery } from "../../lib/use_address";
import { DialogButton } from "../../parts/dialog";
import { Checkbox } from "../../parts/fields";
import { Badge, Empty, Loaded, Loading, type Tone } from "../../parts/states";
import { type Column, PAGE_SIZE, pageOf, Pager, Table } from "../../parts/table";
import { AddPartitions } from "./dialogs";

type Partition = Api["Partition"];
type Replica = Partition["replicas"][number];

const MAX_COLUMNS_WITHOUT_REPLICAS = 8;

function stateOf(replica: Replica, partition: Partition): [Tone, string] {
  // Its broker or the leader did not respond, and the controller has not acted on that.
  if (replica.in_sync && !replica.offline && replica.lag === null && partition.leader !== null)
    return ["plain", replica.broker === partition.leader ? "Leader, silent" : "Unconfirmed"];
  if (replica.broker === partition.leader) return ["info", "Leader"];
  if (replica.offline) return ["bad", "Offline"];
  if (replica.in_sync) return ["good", "In sync"];
  return ["warn", replica.moving === "adding" ? "Catching up" : "Out of sync"];
}

function ReplicaCell({ partition, broker }: { partition: Partition; broker: number }): VNode | null {
  const replica = partition.replicas.find((one) => one.broker === broker);
  if (!replica) return null;
  const [tone, label] = stateOf(replica, partition);
  const notes = [replica.moving, replica.lag ? `lag ${compact(replica.lag)}` : null].filter(Boolean);
  return (
    <span class={`replica ${tone}`}>
      {label}
      {notes.length > 0 && <small> {notes.join(", ")}</small>}
    </span>
  );
}

/** In a large cluster, only the brokers that have a replica on this page. */
function brokerColumns({ brokers, partitions }: Api["Topic"]): Column<Partition>[] {
  const ids = new Set(partitions.flatMap(({ replicas }) => replicas.map(({ broker }) => broker)));
  if (brokers.length <= MAX_COLUMNS_WITHOUT_REPLICAS) for (const { id } of brokers) ids.add(id);
  return [...ids]
    .sort((a, b) => a - b)
    .map((id) => {
      const broker = brokers.find((one) => one.id === id);
      const note = broker ? (broker.fenced ? " (fenced)" : "") : " (not registered)";
      return {
        title: `Broker ${id}${note}`,
        class: "cell",
        cell: (partition) => <ReplicaCell partition={partition} broker={id} />,
      };
    });
}

const TIER_COLUMNS: Column<Partition>[] = [
  { title: "Local", class: "number", cell: ({ tier }) => bytes(tier?.local_bytes ?? null) },
  { title: "Remote", class: "number", cell: ({ tier }) => bytes(tier?.remote_bytes ?? null) },
  { title: "Upload lag", class: "number", cell: ({ tier }) => bytes(tier?.lag_bytes ?? null) },
];

function Grid({ topic }: { topic: Api["Topic"] }): VNode {
  const placeholders: Column<Partition> = {
    title: "No broker yet",
    class: "cell",
    cell: ({ placeholders: count }) =>
      count > 0 && <span class="replica placeholder">{count === 1 ? "Placeholder" : `${count} placeholders`}</span>,
  };
  const columns: Column<Partition>[] = [
    {
      title: "Partition",
      class: "tight",
      cell: ({ partition, leader }) => (
        <>
          {partition} {leader === null && <Badge tone="bad">No leader</Badge>}
        </>
      ),
    },
    ...brokerColumns(topic),
    ...(topic.partitions.some((partition) => partition.placeholders > 0) ? [placeholders] : []),
    { title: "Start offset", class: "number", cell: (partition) => integer(partition.start_offset) },
    { title: "End offset", class: "number", cell: (partition) => integer(partition.end_offset) },
    ...(topic.partitions.some(({ tier }) => tier) ? TIER_COLUMNS : []),
    {
      title: "Show",
      class: "number links",
      cell: ({ partition }) => (
        <>
          <a href={links.records(topic.name, { partition })}>Records</a>
          <a href={links.history(topic.name, partition)}>History</a>
        </>
      ),
    },
  ];
  return <Table class="grid" columns={columns} rows={topic.partitions} rowKey={({ partition }) => partition} />;
}

export function Partitions({ topic, rights, address }: { topic: string; rights: Rights; address: Address }): VNode {
  const page = pageOf(address);
  const problems = address.query.has("problems");
  const polled = usePoll<Api["Topic"]>(topicPath(topic, queryText({ from: page.from, limit: PAGE_SIZE, problems })));
  return (
    <section class="card">
      <Loaded from={polled}>
        {(data) => (
          <>
            <div class="toolbar">
              <strong>{counted(data.partition_count, "partition")}</strong>
              <Checkbox
                label="Only those with problems"
                checked={problems}
                onChange={(checked) => changeQuery({ problems: checked || undefined, from: undefined })}
              />
              <div class="actions">
                <DialogButton label="Add partitions" refusal={rights.refusal("ALTER")}>
                  {(close) => (
                    <AddPartitions
                      topic={topic}
                      present={data.partition_count}
                      onDone={polled.refresh}
                      onClose={close}
                    />
                  )}
                </DialogButton>
              </div>
            </div>
            {polled.stale ? (
              <Loading />
            ) : data.matching > 0 ? (
              <Grid topic={data} />
            ) : (
              <Empty title="Every partition has all its replicas in sync" />
            )}
            <Pager {...page} total={data.matching} />
          </>
        )}
      </Loaded>
    </section>
  );
}
