import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../../api/types";
import type { Address } from "../../lib/address";
import { bytes, compact, parseBytes, UNKNOWN } from "../../lib/format";
import { Dialog, useDialog } from "../../parts/dialog";
import { Select, TextField } from "../../parts/fields";
import { Name } from "../../parts/layout";
import { matching } from "../../parts/search";
import { Badge, Empty } from "../../parts/states";
import { type Column, PagedTable, pageOf } from "../../parts/table";
import { changeColumn, type EditorProps, ListCard, useList } from "./list";

type Quota = Api["Quota"];
type Part = keyof Quota["entity"];

const PARTS: Record<Part, string> = { user: "User", "client-id": "Client id", ip: "IP address" };
const SCOPES = { ...PARTS, "user client-id": "User and client id" };

const byteRate = (value: number): string => `${bytes(value)}/s`;
const rate = (value: number): string => `${compact(value)}/s`;
const CLIENT_LIMITS = [
  { key: "producer_byte_rate", title: "Produce", unit: "Bytes per second, as in 1 MB", format: byteRate },
  { key: "consumer_byte_rate", title: "Consume", unit: "Bytes per second, as in 1 MB", format: byteRate },
  {
    key: "request_percentage",
    title: "Request time",
    unit: "Percent of one thread",
    format: (value: number) => `${value} %`,
  },
  {
    key: "controller_mutation_rate",
    title: "Mutations",
    unit: "Partitions created or deleted per second",
    format: rate,
  },
];
const IP_LIMITS = [
  { key: "connection_creation_rate", title: "Connections", unit: "New connections per second", format: rate },
];

function partsOf({ entity }: Quota): Part[] {
  return (Object.keys(PARTS) as Part[]).filter((part) => part in entity);
}

function Entity({ quota }: { quota: Quota }): VNode {
  return (
    <div>
      {partsOf(quota).map((part) => {
        const name = quota.entity[part] ?? null;
        return (
          <div key={part}>
            <span class="muted">{PARTS[part]}</span> {name === null ? <Badge>default</Badge> : <Name text={name} />}
          </div>
        );
      })}
    </div>
  );
}

function parseLimit({ key, title }: { key: string; title: string }, text: string): number | null {
  if (!text.trim()) return null;
  const value = key.endsWith("_byte_rate") ? parseBytes(text) : Number(text);
  if (!Number.isFinite(value) || value <= 0) throw new Error(`${title} must be a number greater than 0.`);
  return value;
}

/** Adds quotas if `quota` is null. It sends only the limits that were edited. */
function EditQuota({ quota, change, onClose }: EditorProps & { quota: Quota | null }): VNode {
  const [scope, setScope] = useState("user");
  const [edited, setEdited] = useState<Record<string, string>>({});
  const parts = quota ? partsOf(quota) : (scope.split(" ") as Part[]);
  const limits = parts.includes("ip") ? IP_LIMITS : CLIENT_LIMITS;
  const stored = (key: string): string => String(quota?.values[key] ?? "");
  const text = (key: string): string => edited[key] ?? stored(key);
  const edit = (key: string) => (value: string) => setEdited({ ...edited, [key]: value });
  const submit = async (): Promise<void> => {
    const changed = limits.filter(({ key }) => text(key) !== stored(key));
    if (!changed.length) throw new Error("Change at least one limit.");
    await change("PATCH", quota ? "/quotas" : "/quotas?new=true", {
      entity: quota?.entity ?? Object.fromEntries(parts.map((part) => [part, text(part) || null])),
      values: Object.fromEntries(changed.map((limit) => [limit.key, parseLimit(limit, text(limit.key))])),
    });
  };
  return (
    <Dialog title={quota ? "Edit quota" : "Add quota"} verb="Save" submit={submit} onClose={onClose}>
      {quota ? (
        <Entity quota={quota} />
      ) : (
        <div class="columns">
          <Select label="Applies to" options={SCOPES} value={scope} onChange={setScope} />
          {parts.map((part) => (
            <TextField
              key={part}
              label={PARTS[part]}
              placeholder="Default"
              hint="Empty sets the default"
              value={text(part)}
              onChange={edit(part)}
            />
          ))}
        </div>
      )}
      <div class="limits">
        {limits.map(({ key, title, unit }) => (
          <TextField key={key} label={title} hint={unit} placeholder="Not set" value={text(key)} onChange={edit(key)} />
        ))}
      </div>
      <p class="muted">Each broker applies the limits by itself.</p>
    </Dialog>
  );
}

function DeleteQuota({ quota, change, onClose }: EditorProps & { quota: Quota }): VNode {
  const values = Object.fromEntries(Object.keys(quota.values).map((key) => [key, null]));
  return (
    <Dialog
      title="Delete quota"
      verb="Delete"
      submit={() => change("PATCH", "/quotas", { ...quota, values })}
      onClose={onClose}
    >
      <Entity quota={quota} />
      <p>A more general quota applies instead, if there is one.</p>
    </Dialog>
  );
}

const COLUMNS: Column<Quota>[] = [
  { title: "Applies to", cell: (quota) => <Entity quota={quota} /> },
  ...[...CLIENT_LIMITS, ...IP_LIMITS].map(({ key, title, format }): Column<Quota> => ({
    title,
    class: "number",
    cell: ({ values }) => (values[key] ? format(values[key]) : <span class="muted">{UNKNOWN}</span>),
  })),
];

export function Quotas({ address }: { address: Address }): VNode {
  const list = useList<Api["QuotaList"]>("/quotas");
  const editor = useDialog<Quota | null>();
  const remover = useDialog<Quota>();
  const columns = [...COLUMNS, changeColumn<Quota>("ALTER_CONFIGS", { Edit: editor.open, Delete: remover.open })];
  return (
    <>
      <ListCard
        needs="ALTER_CONFIGS"
        list={list}
        address={address}
        searchLabel="Search quotas"
        createLabel="Add quota"
        onCreate={() => editor.open(null)}
      >
        {({ quotas }) => {
          const rows = matching(quotas, address, ({ entity }) => Object.values(entity));
          if (!rows.length) return <Empty title="No quotas found" />;
          return (
            <PagedTable
              columns={columns}
              rows={rows}
              rowKey={({ entity }) => JSON.stringify(entity)}
              page={pageOf(address)}
            />
          );
        }}
      </ListCard>
      {editor.render((quota, close) => (
        <EditQuota quota={quota} change={list.change} onClose={close} />
      ))}
      {remover.render((quota, close) => (
        <DeleteQuota quota={quota} change={list.change} onClose={close} />
      ))}
    </>
  );
}
