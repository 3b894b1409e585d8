import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { Api } from "../../api/types";
import { bytesOf, type Data, hexDump, indentJson, preview, textOf } from "../../lib/data";
import { bytes, time } from "../../lib/format";
import { Name } from "../../parts/layout";
import { recordKey } from "./kept";

type View = "JSON" | "Text" | "Hex";

function Preview({ data }: { data: Api["Data"] }): VNode {
  if (data === null) return <span class="muted">null</span>;
  if (data.size === 0) return <span class="muted">(empty)</span>;
  return <code class={data.text === undefined ? "muted" : undefined}>{preview(data)}</code>;
}

function Viewer({ title, data }: { title: string; data: Data }): VNode {
  const json = useMemo(() => (data.text === undefined ? null : indentJson(data.text)), [data]);
  const [view, setView] = useState<View>(json !== null ? "JSON" : data.text !== undefined ? "Text" : "Hex");
  const views: View[] = json !== null ? ["JSON", "Text", "Hex"] : ["Text", "Hex"];
  return (
    <section class="viewer" aria-label={title}>
      <header>
        <h3>{title}</h3>
        <span class="muted">
          {bytes(data.size ?? null)}
          {data.truncated && ", of which only the start is shown"}
        </span>
        <div class="actions segments">
          {views.map((one) => (
            <button key={one} class="small" aria-pressed={one === view} onClick={() => setView(one)}>
              {one}
            </button>
          ))}
        </div>
      </header>
      <pre tabIndex={0}>{view === "JSON" ? json : view === "Text" ? textOf(data) : hexDump(bytesOf(data))}</pre>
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

function Row({ record }: { record: Api["Record"] }): VNode {
  const [open, setOpen] = useState(false);
  // A page has hundreds of rows, and following renders it every second.
  return useMemo(
    () => (
      <>
        <tr class="record" onClick={() => setOpen(!open)}>
          <td>
            <button aria-expanded={open} aria-label={`Offset ${record.offset} of partition ${record.partition}`}>
              {record.offset}
            </button>
          </td>
          <td>{record.partition}</td>
          <td>{time(record.timestamp)}</td>
          <td>
            <Preview data={record.key} />
          </td>
          <td>
            <Preview data={record.value} />
          </td>
        </tr>
        {open && (
          <tr class="record-details">
            <td colSpan={5}>
              <Details record={record} />
            </td>
          </tr>
        )}
      </>
    ),
    [record, open],
  );
}

export function RecordTable({ records }: { records: Api["Record"][] }): VNode {
  return (
    <div class="scroller">
      <table class="records">
        <thead>
          <tr>
            {["Offset", "Partition", "Time", "Key", "Value"].map((title) => (
              <th key={title} scope="col">
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {records.map((record) => (
            <Row key={recordKey(record)} record={record} />
          ))}
        </tbody>
      </table>
    </div>
  );
}
