import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { useGroupRights } from "../../api/use_rights";
import { href, links, queryText } from "../../lib/address";
import { integer, time, UNKNOWN } from "../../lib/format";
import { DialogButton, useDialog } from "../../parts/dialog";
import { GuardedButton } from "../../parts/guarded";
import { Card, Facts, Name, PageHeader, TopicLink } from "../../parts/layout";
import { Badge, Empty, Loaded } from "../../parts/states";
import { type Column, PagedTable, partitionKey, Table } from "../../parts/table";
import { DeleteGroup } from "./delete";
import { LagPlot } from "./lag_plot";
import { Assignment, GroupState, offsetTitle, unreadAge } from "./parts";
import { ResetOffsets, type ResetScope } from "./reset";
import { useTrends } from "./use_trends";

type Member = Api["Group"]["members"][number];

const MAX_TASKS = 20;

const TASKS: Column<Member> = {
  title: "Tasks",
  cell: ({ tasks }) =>
    (["active", "standby", "warmup"] as const).map((role) => {
      const names = tasks?.[role] ?? [];
      return (
        names.length > 0 && (
          <div key={role}>
            <span class="muted">{role}</span> <Name text={names.slice(0, MAX_TASKS).join(", ")} />
            {names.length > MAX_TASKS && ` and ${names.length - MAX_TASKS} more`}
          </div>
        )
      );
    }),
};

const USER: Column<Member> = { title: "User", class: "minor", cell: ({ user }) => <Name text={user ?? UNKNOWN} /> };

function Members({ members }: { members: Member[] }): VNode {
  if (!members.length) return <Empty title="No members" />;
  return (
    <PagedTable
      rows={members}
      rowKey={({ id }) => id}
      columns={[
        { title: "Client", cell: ({ client_id }) => <Name text={client_id} /> },
        ...(members.some(({ user }) => user) ? [USER] : []),
        { title: "Host", cell: ({ host }) => <Name text={host.replace(/^\//, "")} /> },
        {
          title: "Member id",
          class: "muted minor",
          cell: ({ id, instance_id }) => <Name text={instance_id === null ? id : `${id} (instance ${instance_id})`} />,
        },
        { title: "Assignment", cell: ({ assignment }) => <Assignment assignment={assignment} /> },
        ...(members.some(({ tasks }) => tasks) ? [TASKS] : []),
      ]}
    />
  );
}

function countMembers({ members }: Api["Group"], topic: string, partition: number): number {
  return members.filter(({ assignment }) =>
    assignment.some((each) => each.topic === topic && each.partitions.includes(partition)),
  ).length;
}

function PartitionLag({ lag, committed, position, missed }: Api["Group"]["offsets"][number]): VNode {
  if (position === "beyond_end") return <Badge tone="bad">Beyond the end</Badge>;
  return (
    <>
      {missed !== undefined && <Badge tone="bad">{integer(missed)} missed</Badge>}
      {committed === null && Boolean(lag) && <Badge tone="warn">No offset</Badge>} {integer(lag)}
    </>
  );
}

function Offsets({
  group,
  refusal,
  onReset,
}: {
  group: Api["Group"];
  refusal: string | null;
  onReset: (scope: ResetScope) => void;
}): VNode {
  if (!group.offsets.length)
    return <Empty title="No offsets">On a secured cluster, you see those of the topics that you may describe.</Empty>;
  return (
    <PagedTable
      rows={group.offsets}
      rowKey={partitionKey}
      columns={[
        { title: "Topic", cell: ({ topic }) => <TopicLink topic={topic} /> },
        { title: "Partition", cell: ({ partition }) => partition },
        group.type === "share"
          ? { title: "Members", class: "number minor", cell: (row) => countMembers(group, row.topic, row.partition) }
          : {
              title: "Client",
              class: "minor",
              cell: ({ member }) =>
                member === null ? UNKNOWN : <Name text={group.members[member]?.client_id ?? ""} />,
            },
        {
          title: offsetTitle(group),
          class: "number minor",
          cell: ({ topic, partition, committed: offset }) =>
            offset === null ? (
              UNKNOWN
            ) : (
              <a href={links.records(topic, { start: "offset", offset, partition })}>{integer(offset)}</a>
            ),
        },
        { title: "End offset", class: "number minor", cell: ({ end_offset }) => integer(end_offset) },
        { title: "Lag", class: "number", cell: (row) => <PartitionLag {...row} />, rank: ({ lag }) => lag },
        { title: "Oldest unread", class: "number", cell: unreadAge, rank: (row) => row.oldest_unread_age_ms },
        {
          title: "",
          class: "number minor",
          cell: (row) => (
            <GuardedButton
              refusal={refusal}
              class="small"
              aria-label={`Reset ${partitionKey(row)}`}
              onClick={() => onReset(row)}
            >
              Reset
            </GuardedButton>
          ),
        },
      ]}
    />
  );
}

function Rebalances({ id }: { id: string }): VNode {
  const list = usePoll<Api["RebalanceList"]>(`/group/rebalances${queryText({ id })}`);
  return (
    <Loaded from={list}>
      {({ rebalances }) =>
        rebalances.length ? (
          <Table
            rows={rebalances.map((rebalance, index) => ({ ...rebalance, index })).reverse()}
            rowKey={({ index }) => index}
            columns={[
              { title: "Time", class: "tight wraps", cell: ({ at_ms }) => time(at_ms) },
              { title: "Epoch", class: "tight minor", cell: ({ epoch }) => epoch },
              { title: "Reason", cell: ({ reason }) => <Name text={reason} /> },
            ]}
          />
        ) : (
          <Empty title="None since this coordinator took over the group" />
        )
      }
    </Loaded>
  );
}

export function GroupPage({ id }: { id: string }): VNode {
  const polled = usePoll<Api["Group"]>(`/group${queryText({ id })}`);
  const { data } = polled;
  const trendOf = useTrends(data);
  const rights = useGroupRights(id);
  const reset = useDialog<ResetScope>();
  return (
    <>
      <PageHeader title={id} parent={{ label: "Groups", href: href(["groups"]) }}>
        {data && (
          <GuardedButton refusal={rights.refusal("READ")} onClick={() => reset.open({})}>
            Reset offsets
          </GuardedButton>
        )}
        {data && (
          <DialogButton label="Delete group" class="danger" refusal={rights.refusal("DELETE")}>
            {(close) => <DeleteGroup group={data} onDone={() => location.assign(href(["groups"]))} onClose={close} />}
          </DialogButton>
        )}
      </PageHeader>
      {data &&
        reset.render((scope, close) => (
          <ResetOffsets group={data} scope={scope} onDone={polled.refresh} onClose={close} />
        ))}
      <Loaded from={polled}>
        {(group) => (
          <>
            <Facts
              facts={[
                ["State", <GroupState key="state" state={group.state} trend={trendOf(group)} />],
                ["Lag", integer(group.lag)],
                ["Oldest unread", unreadAge(group)],
                ["Type", group.type],
                ["Assignor", group.assignor ? <Name key="assignor" text={group.assignor} /> : UNKNOWN],
                ["Coordinator", `Broker ${group.coordinator}`],
                ["Members", integer(group.members.length)],
              ]}
            />
            <Card title="Lag" aside={<span class="muted">Up to the last hour</span>}>
              <LagPlot group={group} />
            </Card>
            <Card title="Members">
              <Members members={group.members} />
            </Card>
            <Card title="Offsets">
              <Offsets group={group} refusal={rights.refusal("READ")} onReset={reset.open} />
            </Card>
            <Card title="Last rebalances">
              <Rebalances id={id} />
            </Card>
          </>
        )}
      </Loaded>
    </>
  );
}
