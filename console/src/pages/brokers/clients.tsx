import type { VNode } from "preact";
import { FAST_PACE_MS } from "../../api/context";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import type { Address } from "../../lib/address";
import { bytes, compact, counted, duration, integer, UNKNOWN } from "../../lib/format";
import { Card, Name } from "../../parts/layout";
import { AddressSearch, matching } from "../../parts/search";
import { Empty, Loaded, Notice } from "../../parts/states";
import { type Column, PagedTable, pageOf } from "../../parts/table";

type Client = Api["ClientList"]["clients"][number];

function identity(client: Client): string[] {
  return [client.client_id, client.user, client.host, client.listener, client.software, client.version];
}

/** Another broker's, which copies replicas. */
function isFetcher({ client_id }: Client): boolean {
  return /^broker-\d+-fetcher/.test(client_id);
}

function withDetail(text: string, detail: string): VNode {
  return (
    <>
      <Name text={text} />
      <small class="detail">{detail}</small>
    </>
  );
}

const COLUMNS: Column<Client>[] = [
  {
    title: "Client id",
    cell: (c) => withDetail(c.client_id, `${counted(c.connections, "connection")}, for ${duration(c.age_ms)}`),
  },
  { title: "User", class: "minor", cell: (c) => <Name text={c.user} /> },
  { title: "From", class: "tight minor", cell: (c) => withDetail(c.host, c.listener) },
  { title: "Software", class: "minor", cell: (c) => (c.version ? withDetail(c.software, c.version) : UNKNOWN) },
  {
    title: "Requests",
    class: "number rate",
    cell: (c) => `${compact(Math.round(10 * c.request_rate) / 10)}/s`,
    rank: (c) => c.request_rate,
  },
  {
    title: "In",
    class: "number rate",
    cell: (c) => `${bytes(Math.round(c.bytes_in_rate))}/s`,
    rank: (c) => c.bytes_in_rate,
  },
  {
    title: "Out",
    class: "number rate",
    cell: (c) => `${bytes(Math.round(c.bytes_out_rate))}/s`,
    rank: (c) => c.bytes_out_rate,
  },
];

export function Clients({ path, address }: { path: string; address: Address }): VNode {
  const list = usePoll<Api["ClientList"]>(`${path}/clients`, FAST_PACE_MS);
  return (
    <Card title="Clients" aside={list.data && <AddressSearch label="Search clients" address={address} />}>
      <Loaded from={list}>
        {({ clients, total }) => {
          const rows = matching([...clients], address, identity).sort(
            (a, b) => Number(isFetcher(a)) - Number(isFetcher(b)),
          );
          return (
            <>
              {total > clients.length && (
                <Notice tone="info">
                  Only the busiest {integer(clients.length)} of {integer(total)} clients are listed and searched.
                </Notice>
              )}
              {rows.length ? (
                <PagedTable
                  columns={COLUMNS}
                  rows={rows}
                  rowKey={(c) => JSON.stringify(identity(c))}
                  page={pageOf(address)}
                />
              ) : (
                <Empty title="No client matches the search" />
              )}
            </>
          );
        }}
      </Loaded>
    </Card>
  );
}
