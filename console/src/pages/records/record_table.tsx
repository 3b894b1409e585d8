import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { Api } from "../../api/types";
import { bytesOf, type Data, hexDump, indentJson, isReadable, preview, textOf } from "../../lib/data";
import { bytes, capitalized, time, visible } from "../../lib/format";
import { looksLikeJson } from "../../lib/json_tokens";
import { Json } from "../../parts/json";
import { Name } from "../../parts/layout";
import { Badge, Notice } from "../../parts/states";
import { FieldCells, FieldHeaders } from "./columns";
import { recordKey } from "./kept";
import { NUMBERS } from "./query";

type View = "JSON" | "Text" | "Hex";

const FORMATS = { avro: "Avro", protobuf: "Protobuf", json: "JSON Schema", internal: "Internal", ...NUMBERS };

/** Sets whether these records are selected. */
type Select = (records: Api["Record"][], selected: boolean) => void;

function jsonOf({ decoded, text }: Data): string | null {
  if (decoded) return indentJson(decoded.json) ?? visible(decoded.json);
  return text === undefined ? null : indentJson(text);
}

function Preview({ data }: { data: Api["Data"] }): VNode {
  if (data === null) return <span class="muted">null</span>;
  if (data.size === 0 && !data.decoded) return <span class="muted">(empty)</span>;
  const text = preview(data);
  return (
    <>
      {data.decode_error !== undefined && <Badge tone="warn">Not decoded</Badge>}
      <code class={isReadable(data) ? undefined : "muted"}>{looksLikeJson(text) ? <Json text={text} /> : text}</code>
    </>
  );
}

function Viewer({ title, data }: { title: string; data: Data }): VNode {
  const { decoded, decode_error: reason = decoded?.note } = data;
  const json = useMemo(() => jsonOf(data), [data]);
  const [view, setView] = useState<View>(json !== null ? "JSON" : isReadable(data) ? "Text" : "Hex");
  const views: View[] = json !== null ? ["JSON", "Text", "Hex"] : ["Text", "Hex"];
  return (
    <section class="viewer" aria-label={title}>
      <header>
        <h3>{title}</h3>
        {decoded && <Badge tone="info">{FORMATS[decoded.format]}</Badge>}
        <span class="muted">
          {decoded?.schema_id !== undefined && `Schema ${decoded.schema_id} · `}
          {bytes(data.size ?? null)}
          {(view === "JSON" && decoded ? decoded : data).truncated && ", of which only the start is shown"}
        </span>
        <div class="actions segments">
          {views.map((one) => (
            <button key={one} class="small" aria-pressed={one === view} onClick={() => setView(one)}>
              {one}
            </button>
          ))}
        </div>
      </header>
      {reason !== undefined && <Notice tone="warn">{capitalized(visible(reason))}</Notice>}
      <pre tabIndex={0}>
        {view === "JSON" ? <Json text={json ?? ""} /> : view === "Text" ? textOf(data) : hexDump(bytesOf(data))}
      </pre>
    </section>
  );
}

function Details({ record }: { record: Api["Record"] }): VNode {
  return (
    <>
      {record.key && <Viewer title="Key" data={record.key} />}
      {record.value ? (
        <Viewer title="Value" data={record.value} />
      ) : (
        <p class="muted">The value is null: a tombstone.</p>
      )}
      {record.headers.length > 0 && (
        <section class="viewer" aria-label="Headers">
          <h3>Headers</h3>
          <dl class="headers">
            {record.headers.map(({ key, value }, index) => (
              <div key={index}>
                <dt>
                  <Name text={key} />
                </dt>
                <dd>
                  {value?.size ? (
                    <pre>{value.text === undefined ? hexDump(bytesOf(value)) : textOf(value)}</pre>
                  ) : (
                    <Preview data={value} />
                  )}
                </dd>
              </div>
            ))}
          </dl>
        </section>
      )}
    </>
  );
}

interface RowProps {
  record: Api["Record"];
  columns: string[];
  selected: boolean;
  select: Select;
}

function Row({ record, columns, selected, select }: RowProps): VNode {
  const [open, setOpen] = useState(false);
  // A page has hundreds of rows, and following renders it every second.
  return useMemo(
    () => (
      <>
        <tr class="record" onClick={() => setOpen(!open)}>
          <td>
            <input
              type="checkbox"
              aria-label={`Select record ${record.partition}:${record.offset}`}
              checked={selected}
              onClick={(event) => event.stopPropagation()}
              onChange={() => select([record], !selected)}
            />
            <button aria-expanded={open} aria-label={`Offset ${record.offset} of partition ${record.partition}`}>
              {record.offset}
            </button>
          </td>
          <td>{record.partition}</td>
          <td>{time(record.timestamp)}</td>
          <td>
            <Preview data={record.key} />
          </td>
          <FieldCells record={record} columns={columns} />
          <td class="record-value">
            <div>
              <Preview data={record.value} />
            </div>
          </td>
        </tr>
        {open && (
          <tr class="record-details">
            <td colSpan={5 + columns.length}>
              <Details record={record} />
            </td>
          </tr>
        )}
      </>
    ),
    [record, columns, open, selected, select],
  );
}

interface RecordTableProps {
  records: Api["Record"][];
  columns: string[];
  selection: ReadonlySet<Api["Record"]>;
  select: Select;
}

export function RecordTable({ records, columns, selection, select }: RecordTableProps): VNode {
  const all = records.every((record) => selection.has(record));
  return (
    <div class="scroller">
      <table class="records">
        <thead>
          <tr>
            <th scope="col">
              <input type="checkbox" aria-label="Select all" checked={all} onChange={() => select(records, !all)} />
              Offset
            </th>
            {["Partition", "Time", "Key"].map((title) => (
              <th key={title} scope="col">
                {title}
              </th>
            ))}
            <FieldHeaders columns={columns} />
            <th scope="col">Value</th>
          </tr>
        </thead>
        <tbody>
          {records.map((record) => (
            <Row
              key={recordKey(record)}
              record={record}
              columns={columns}
              selected={selection.has(record)}
              select={select}
            />
          ))}
        </tbody>
      </table>
    </div>
  );
}
