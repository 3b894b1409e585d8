import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { duration, integer } from "../../lib/format";
import { Name, PageHeader } from "../../parts/layout";
import { Badge, Empty, Loaded, Notice } from "../../parts/states";
import { type Column, PagedTable } from "../../parts/table";
import { Assignment } from "./parts";

const COLUMNS: Column<Api["TransactionList"]["transactions"][number]>[] = [
  { title: "Transactional id", cell: ({ id }) => <Name text={id} /> },
  { title: "State", cell: ({ state }) => <Badge tone="info">{state}</Badge> },
  { title: "Partitions", cell: ({ partitions }) => <Assignment assignment={partitions} /> },
  { title: "Producer", class: "number", cell: (t) => `${t.producer_id}, epoch ${t.producer_epoch}` },
  { title: "Coordinator", class: "number", cell: ({ coordinator }) => coordinator },
  { title: "Open for", class: "number", cell: ({ open_ms }) => duration(open_ms) },
  { title: "Timeout", class: "number", cell: ({ timeout_ms }) => duration(timeout_ms) },
];

export function TransactionsPage(): VNode {
  const list = usePoll<Api["TransactionList"]>("/transactions");
  return (
    <>
      <PageHeader title="Open transactions" />
      <section class="card">
        <Loaded from={list}>
          {({ total, transactions, warnings }) => (
            <>
              {total > transactions.length && (
                <Notice tone="info">
                  Showing {integer(transactions.length)} of {integer(total)}.
                </Notice>
              )}
              {transactions.length ? (
                <PagedTable columns={COLUMNS} rows={transactions} rowKey={({ id }) => id} />
              ) : (
                <Empty title={warnings.length ? "No transactions could be listed" : "No open transactions"}>
                  A transaction is listed until it is committed or aborted.
                </Empty>
              )}
            </>
          )}
        </Loaded>
      </section>
    </>
  );
}
