import type { VNode } from "preact";
import { useContext, useMemo } from "preact/hooks";
import { ConsoleContext, FAST_PACE_MS } from "../../api/context";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import type { Address } from "../../lib/address";
import { bytes, counted, integer } from "../../lib/format";
import { changeQuery } from "../../lib/use_address";
import { DialogButton } from "../../parts/dialog";
import { Checkbox, Search } from "../../parts/fields";
import { PageHeader, TopicLink } from "../../parts/layout";
import { ReassignButton } from "../../parts/reassign";
import { Badge, Empty, Loaded } from "../../parts/states";
import { type Column, PagedTable, pageOf } from "../../parts/table";
import { DeletedTopics } from "./deleted";
import { CreateTopic } from "./dialogs";

/** Unconfirmed: a leader did not respond, and the controller may not have acted on that yet. */
type Topic = Api["TopicList"]["topics"][number] & { unconfirmed?: boolean };

export function TopicStatus({ topic }: { topic: Topic }): VNode {
  const { offline, under_replicated: behind, placeholders } = topic;
  return (
    <span class="badges">
      {offline > 0 && <Badge tone="bad">{integer(offline)} offline</Badge>}
      {behind > 0 && <Badge tone="warn">{integer(behind)} under-replicated</Badge>}
      {placeholders > 0 && <Badge tone="warn">{counted(placeholders, "placeholder")}</Badge>}
      {offline + behind + placeholders === 0 &&
        (topic.unconfirmed ? <Badge>Unconfirmed</Badge> : <Badge tone="good">In sync</Badge>)}
    </span>
  );
}

interface SortedColumn extends Column<Topic> {
  key: string;
  /** Without it, the order is that of the API: by name. */
  rank?: (topic: Topic) => number;
}

const COLUMNS: SortedColumn[] = [
  {
    key: "name",
    title: "Name",
    cell: (t) => (
      <>
        <TopicLink topic={t.name} /> {t.internal && <Badge>internal</Badge>}
      </>
    ),
  },
  {
    key: "status",
    title: "Status",
    cell: (t) => <TopicStatus topic={t} />,
    rank: (t) => t.offline * 1e10 + t.under_replicated * 1e5 + t.placeholders,
  },
  {
    key: "partitions",
    title: "Partitions",
    class: "number minor",
    cell: (t) => integer(t.partitions),
    rank: (t) => t.partitions,
  },
  {
    key: "replicas",
    title: "Replicas",
    class: "number minor",
    cell: (t) => t.replication_factor,
    rank: (t) => t.replication_factor,
  },
  { key: "size", title: "Size", class: "number", cell: (t) => bytes(t.size_bytes), rank: (t) => t.size_bytes ?? -1 },
];

function TopicTable({ list, address }: { list: Api["TopicList"]; address: Address }): VNode {
  const search = address.query.get("search")?.trim().toLowerCase() ?? "";
  const internal = address.query.has("internal");
  const sort = address.query.get("sort") ?? "name";
  const descending = address.query.has("descending");
  const rows = useMemo(() => {
    const topics: Topic[] = list.warnings.length ? list.topics.map((t) => ({ ...t, unconfirmed: true })) : list.topics;
    const matching = topics.filter((t) => (internal || !t.internal) && t.name.toLowerCase().includes(search));
    const rank = COLUMNS.find(({ key }) => key === sort)?.rank;
    if (rank) return matching.sort((a, b) => (descending ? rank(b) - rank(a) : rank(a) - rank(b)));
    return descending ? matching.reverse() : matching;
  }, [list, search, internal, sort, descending]);

  if (!rows.length && search) return <Empty title="No topic matches the search" />;
  if (!rows.length)
    return <Empty title="No topics">Create one. On a secured cluster, you see those that you may describe.</Empty>;
  const columns = COLUMNS.map((column): Column<Topic> => {
    const next = column.key === sort ? !descending : column.rank !== undefined;
    const toggle = (): void => changeQuery({ sort: column.key, descending: next || undefined, from: undefined });
    const order = descending ? "descending" : "ascending";
    return { ...column, sorting: { order: column.key === sort ? order : undefined, toggle } };
  });
  return <PagedTable columns={columns} rows={rows} rowKey={(t) => t.name} page={pageOf(address)} />;
}

export function TopicsPage({ address }: { address: Address }): VNode {
  // For the sizes, each broker lists all its replicas. That costs about twice as much as the other pages.
  const { paceMs } = useContext(ConsoleContext);
  const list = usePoll<Api["TopicList"]>("/topics", paceMs > FAST_PACE_MS ? 2 * paceMs : paceMs);
  return (
    <>
      <PageHeader title="Topics">
        <ReassignButton />
        <DialogButton label="Create topic" class="primary">
          {(close) => <CreateTopic onClose={close} />}
        </DialogButton>
      </PageHeader>
      <section class="card">
        <div class="toolbar">
          <Search
            label="Search topics"
            value={address.query.get("search") ?? ""}
            onChange={(search) => changeQuery({ search: search || undefined, from: undefined })}
          />
          <Checkbox
            label="Internal topics"
            checked={address.query.has("internal")}
            onChange={(internal) => changeQuery({ internal: internal || undefined, from: undefined })}
          />
          <Checkbox
            label="Deleted topics"
            checked={address.query.has("deleted")}
            onChange={(deleted) => changeQuery({ deleted: deleted || undefined, from: undefined })}
          />
        </div>
        {address.query.has("deleted") ? (
          <DeletedTopics address={address} />
        ) : (
          <Loaded from={list}>{(data) => <TopicTable list={data} address={address} />}</Loaded>
        )}
      </section>
    </>
  );
}
