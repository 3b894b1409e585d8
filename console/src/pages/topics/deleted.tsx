import type { VNode } from "preact";
import { call } from "../../api/client";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import type { Address } from "../../lib/address";
import { bytes, counted, integer, time } from "../../lib/format";
import { Dialog, useDialog } from "../../parts/dialog";
import { GuardedButton } from "../../parts/guarded";
import { Name } from "../../parts/layout";
import { Badge, Empty, Loaded } from "../../parts/states";
import { type Column, PagedTable, pageOf } from "../../parts/table";

type Deleted = Api["DeletedTopicList"]["topics"][number];

const COLUMNS: Column<Deleted>[] = [
  {
    title: "Name",
    cell: (t) => (
      <>
        <Name text={t.name} />{" "}
        {t.missing_partitions > 0 && <Badge tone="bad">{counted(t.missing_partitions, "partition")} missing</Badge>}
      </>
    ),
  },
  { title: "Deleted", cell: (t) => time(t.deleted_ms) },
  { title: "Kept until", class: "minor", cell: (t) => time(t.expires_ms) },
  { title: "Partitions", class: "number minor", cell: (t) => integer(t.partitions) },
  { title: "Size", class: "number", cell: (t) => bytes(t.size_bytes) },
];

export function DeletedTopics({ address }: { address: Address }): VNode {
  const list = usePoll<Api["DeletedTopicList"]>("/deleted-topics");
  const dialog = useDialog<Deleted>();
  const search = address.query.get("search")?.trim().toLowerCase() ?? "";
  const action: Column<Deleted> = {
    title: "Action",
    cell: (t) => <GuardedButton onClick={() => dialog.open(t)}>Undelete</GuardedButton>,
  };
  const undelete = async ({ name, topic_id }: Deleted): Promise<void> => {
    await call("POST", "/deleted-topics/undelete", { name, topic_id } satisfies Api["Undeletion"]);
    list.refresh();
  };
  return (
    <>
      <Loaded from={list}>
        {({ topics, retention_ms }) => {
          const rows = topics.filter((t) => t.name.toLowerCase().includes(search));
          if (rows.length)
            return (
              <PagedTable
                columns={[...COLUMNS, action]}
                rows={rows}
                rowKey={(t) => t.topic_id}
                page={pageOf(address)}
              />
            );
          return (
            <Empty title="No deleted topics">
              {retention_ms === 0 && "This cluster does not keep deleted topics."}
            </Empty>
          );
        }}
      </Loaded>
      {dialog.render((topic, close) => (
        <Dialog title="Undelete topic" verb="Undelete" submit={() => undelete(topic)} onClose={close}>
          <p>
            <Name text={topic.name} /> comes back with its records, its configuration and the positions of its groups.
          </p>
        </Dialog>
      ))}
    </>
  );
}
