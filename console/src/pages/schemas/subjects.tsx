import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { useAfterTyping } from "../../api/use_after_typing";
import { usePoll } from "../../api/use_poll";
import { type Address, queryText } from "../../lib/address";
import { PageHeader } from "../../parts/layout";
import { AddressSearch } from "../../parts/search";
import { Empty, Loaded, Loading } from "../../parts/states";
import { type Column, PAGE_SIZE, pageOf, Pager, Table } from "../../parts/table";
import { FORMAT_NAMES, SubjectLink } from "./parts";

const COLUMNS: Column<Api["SubjectList"]["subjects"][number]>[] = [
  { title: "Subject", cell: ({ subject }) => <SubjectLink subject={subject} /> },
  { title: "Format", cell: ({ type }) => FORMAT_NAMES[type] },
  { title: "Latest version", class: "number", cell: ({ version }) => version },
  { title: "Schema id", class: "number minor", cell: ({ id }) => id },
];

function RegistryIsOff(): VNode {
  return (
    <Empty title="The built-in schema registry is off">
      To turn it on, set <code>moldau.schema.registry.listener</code> on the brokers, for example to{" "}
      <code>PLAINTEXT://0.0.0.0:8081</code>, and restart them.
    </Empty>
  );
}

function NoSubjects({ searched }: { searched: boolean }): VNode {
  if (searched) return <Empty title="No subject matches the search" />;
  return (
    <Empty title="No schemas">
      A subject appears when a producer registers a schema. On a secured cluster, you see those that you may read.
    </Empty>
  );
}

export function SubjectsPage({ address }: { address: Address }): VNode {
  const page = pageOf(address);
  const search = useAfterTyping(address.query.get("search")?.trim() ?? "") || undefined;
  const list = usePoll<Api["SubjectList"]>(`/schemas${queryText({ from: page.from, limit: PAGE_SIZE, search })}`);
  return (
    <>
      <PageHeader title="Schemas" />
      {list.data?.enabled === false ? (
        <RegistryIsOff />
      ) : (
        <section class="card">
          <div class="toolbar">
            <AddressSearch label="Search subjects" address={address} />
          </div>
          <Loaded from={list}>
            {({ total, subjects }) => (
              <>
                {list.stale ? (
                  <Loading />
                ) : total > 0 ? (
                  <Table columns={COLUMNS} rows={subjects} rowKey={({ subject }) => subject} />
                ) : (
                  <NoSubjects searched={search !== undefined} />
                )}
                <Pager {...page} total={total} />
              </>
            )}
          </Loaded>
        </section>
      )}
    </>
  );
}
