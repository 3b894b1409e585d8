import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { bytes, integer, UNKNOWN } from "../../lib/format";
import { Card, Name, Progress } from "../../parts/layout";
import { Badge, Loaded } from "../../parts/states";
import { type Column, Table } from "../../parts/table";
import { LOW_SPACE } from "../overview/brokers";

type Disk = Api["DiskList"]["disks"][number];

function state({ online, cordoned, free_bytes: free, total_bytes: total }: Disk): VNode {
  return (
    <span class="badges">
      {online ? <Badge tone="good">Online</Badge> : <Badge tone="bad">Offline</Badge>}
      {cordoned && <Badge tone="info">Cordoned</Badge>}
      {free !== null && total !== null && free < LOW_SPACE * total && <Badge tone="warn">Low on space</Badge>}
    </span>
  );
}

function space({ free_bytes: free, total_bytes: total }: Disk): VNode | string {
  if (free === null || total === null) return UNKNOWN;
  return <Progress done={total - free} of={total} label={`${bytes(free)} free of ${bytes(total)}`} />;
}

const COLUMNS: Column<Disk>[] = [
  { title: "Log directory", cell: ({ path }) => <Name text={path} /> },
  { title: "State", cell: state },
  { title: "Space", cell: space },
  { title: "Replicas", class: "number", cell: ({ replicas }) => integer(replicas) },
  { title: "Logs", class: "number", cell: (disk) => bytes(disk.log_bytes) },
];

export function Disks({ path }: { path: string }): VNode {
  const list = usePoll<Api["DiskList"]>(`${path}/disks`);
  return (
    <Card title="Disks">
      <Loaded from={list}>
        {({ disks }) => <Table columns={COLUMNS} rows={disks} rowKey={(disk) => disk.path} />}
      </Loaded>
    </Card>
  );
}
