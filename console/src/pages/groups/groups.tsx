import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { useAfterTyping } from "../../api/use_after_typing";
import { usePoll } from "../../api/use_poll";
import { type Address, queryText } from "../../lib/address";
import { integer } from "../../lib/format";
import { changeQuery } from "../../lib/use_address";
import { useDialog } from "../../parts/dialog";
import { Search } from "../../parts/fields";
import { GuardedButton } from "../../parts/guarded";
import { PageHeader } from "../../parts/layout";
import { Empty, Loaded, Loading } from "../../parts/states";
import { type Column, PAGE_SIZE, pageOf, Pager, Table } from "../../parts/table";
import { DeleteGroup } from "./delete";
import { GroupLink, GroupState, unreadAge } from "./parts";
import type { Trend } from "./trend";
import { useTrends } from "./use_trends";

type Group = Api["GroupList"]["groups"][number];

function columnsOf(sort: string, trendOf: (group: Group) => Trend, onDelete: (group: Group) => void): Column<Group>[] {
  const sorting = (key: string, order: "ascending" | "descending"): NonNullable<Column<Group>["sorting"]> => ({
    order: key === sort ? order : undefined,
    toggle: () => changeQuery({ sort: key, from: undefined }),
  });
  return [
    {
      title: "Group",
      sorting: sorting("id", "ascending"),
      cell: ({ id }) => <GroupLink id={id} />,
    },
    { title: "Lag", class: "number", sorting: sorting("lag", "descending"), cell: ({ lag }) => integer(lag) },
    { title: "Oldest unread", class: "number", sorting: sorting("age", "descending"), cell: unreadAge },
    {
      title: "State",
      class: "after-number",
      cell: (group) => <GroupState state={group.state} trend={trendOf(group)} />,
    },
    { title: "Type", class: "minor", cell: ({ type }) => type },
    { title: "Coordinator", class: "number minor", cell: ({ coordinator }) => coordinator },
    { title: "Members", class: "number minor", cell: ({ members }) => integer(members) },
    {
      title: "",
      class: "number minor",
      cell: (group) =>
        group.state === "Empty" && (
          <GuardedButton class="small" aria-label={`Delete ${group.id}`} onClick={() => onDelete(group)}>
            Delete
          </GuardedButton>
        ),
    },
  ];
}

function NoGroups(props: { incomplete: boolean; searched: boolean; ofTopic: boolean }): VNode {
  if (props.incomplete) return <Empty title="No groups could be listed" />;
  if (props.searched) return <Empty title="No group matches the search" />;
  if (props.ofTopic)
    return <Empty title="No consumers">No group that you may describe has offsets or members on this topic.</Empty>;
  return <Empty title="No groups">A group appears when a consumer joins it or commits an offset.</Empty>;
}

/** All groups, or the consumers of a topic. */
export function GroupList({ address, topic }: { address: Address; topic?: string }): VNode {
  const sort = address.query.get("sort") ?? (topic ? "lag" : "id");
  const page = pageOf(address);
  const typed = address.query.get("search") ?? "";
  const search = useAfterTyping(typed) || undefined;
  const list = usePoll<Api["GroupList"]>(
    `/groups${queryText({ from: page.from, limit: PAGE_SIZE, search, sort, topic })}`,
  );
  const trendOf = useTrends(list.stale ? undefined : list.data?.groups, topic);
  const deletion = useDialog<Group>();
  // Deleting a group affects its other topics too, which a topic's page does not show.
  const columns = columnsOf(sort, trendOf, deletion.open).slice(0, topic ? -1 : undefined);
  return (
    <section class="card">
      <div class="toolbar">
        <Search
          label="Search groups"
          value={typed}
          onChange={(text) => changeQuery({ search: text || undefined, from: undefined })}
        />
        {topic && <span class="muted">Members and lag count only this topic.</span>}
      </div>
      <Loaded from={list}>
        {({ matching, groups, warnings }) => (
          <>
            {list.stale ? (
              <Loading />
            ) : matching > 0 ? (
              <Table columns={columns} rows={groups} rowKey={({ id }) => id} />
            ) : (
              <NoGroups incomplete={warnings.length > 0} searched={Boolean(search)} ofTopic={Boolean(topic)} />
            )}
            <Pager {...page} total={matching} />
          </>
        )}
      </Loaded>
      {deletion.render((group, close) => (
        <DeleteGroup group={group} onDone={list.refresh} onClose={close} />
      ))}
    </section>
  );
}

export function GroupsPage({ address }: { address: Address }): VNode {
  return (
    <>
      <PageHeader title="Groups" />
      <GroupList address={address} />
    </>
  );
}
