import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { type Address, links, queryText } from "../../lib/address";
import { integer } from "../../lib/format";
import { changeQuery } from "../../lib/use_address";
import { Search } from "../../parts/fields";
import { Name, PageHeader } from "../../parts/layout";
import { Empty, Loaded, Loading } from "../../parts/states";
import { type Column, PAGE_SIZE, pageOf, Pager, Table } from "../../parts/table";
import { GroupState } from "./parts";

const TYPING_PAUSE_MS = 200;

const COLUMNS: Column<Api["GroupList"]["groups"][number]>[] = [
  {
    title: "Group",
    cell: ({ id }) => (
      <a href={links.group(id)}>
        <Name text={id} />
      </a>
    ),
  },
  { title: "State", cell: ({ state }) => <GroupState state={state} /> },
  { title: "Type", cell: ({ type }) => type },
  { title: "Coordinator", class: "number", cell: ({ coordinator }) => coordinator },
  { title: "Members", class: "number", cell: ({ members }) => integer(members) },
  { title: "Lag", class: "number", cell: ({ lag }) => integer(lag) },
];

function useAfterTyping(text: string): string {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}

export function GroupsPage({ address }: { address: Address }): VNode {
  const page = pageOf(address);
  const typed = address.query.get("search") ?? "";
  const search = useAfterTyping(typed) || undefined;
  const list = usePoll<Api["GroupList"]>(`/groups${queryText({ from: page.from, limit: PAGE_SIZE, search })}`);
  const empty = list.data?.warnings.length ? (
    <Empty title="No groups could be listed" />
  ) : search ? (
    <Empty title="No group matches the search" />
  ) : (
    <Empty title="No groups">A group appears when a consumer joins it or commits an offset.</Empty>
  );
  return (
    <>
      <PageHeader title="Groups" />
      <section class="card">
        <div class="toolbar">
          <Search
            label="Search groups"
            value={typed}
            onChange={(text) => changeQuery({ search: text || undefined, from: undefined })}
          />
        </div>
        <Loaded from={list}>
          {({ matching, groups }) => (
            <>
              {list.stale ? (
                <Loading />
              ) : matching > 0 ? (
                <Table columns={COLUMNS} rows={groups} rowKey={({ id }) => id} />
              ) : (
                empty
              )}
              <Pager {...page} total={matching} />
            </>
          )}
        </Loaded>
      </section>
    </>
  );
}
