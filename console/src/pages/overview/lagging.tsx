import type { VNode } from "preact";
import { useContext } from "preact/hooks";
import { ConsoleContext } from "../../api/context";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { href, queryText } from "../../lib/address";
import { integer } from "../../lib/format";
import { Card } from "../../parts/layout";
import { Warnings } from "../../parts/states";
import { Table } from "../../parts/table";
import { GroupLink, GroupState, unreadAge } from "../groups/parts";
import { fallsBehind } from "../groups/trend";
import { useTrends } from "../groups/use_trends";

const SHOWN = 5;
const WATCHED = 500; // the API's largest page

/** Shows nothing while all groups keep up. */
export function LaggingGroups(): VNode | null {
  // Each response costs the leaders a read for every partition in which a group lags.
  const { paceMs } = useContext(ConsoleContext);
  const { data, error } = usePoll<Api["GroupList"]>(`/groups${queryText({ sort: "age", limit: WATCHED })}`, 2 * paceMs);
  const trendOf = useTrends(data?.groups);
  const lagging = data?.groups.filter((group) => fallsBehind(trendOf(group))) ?? [];
  if (error || !lagging.length) return null;
  // After the slowest, a group with members comes before one that may have been abandoned.
  const others = lagging.slice(1).sort((a, b) => Number(!a.members) - Number(!b.members));
  const rows = [...lagging.slice(0, 1), ...others].slice(0, SHOWN);
  const all = <a href={href(["groups"], { sort: "age" })}>{lagging.length > SHOWN ? "Show the others" : "Show all"}</a>;
  return (
    <Card title="Groups that fall behind" aside={all}>
      <Warnings warnings={data?.warnings} />
      <Table
        rows={rows}
        rowKey={({ id }) => id}
        columns={[
          { title: "Group", cell: ({ id }) => <GroupLink id={id} /> },
          { title: "Lag", class: "number", cell: ({ lag }) => integer(lag) },
          { title: "Oldest unread", class: "number", cell: unreadAge },
          {
            title: "State",
            class: "after-number",
            cell: (group) => <GroupState state={group.state} trend={trendOf(group)} />,
          },
        ]}
      />
    </Card>
  );
}
