import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import { topicPath } from "../../api/client";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { type Address, links, parseInteger } from "../../lib/address";
import { time } from "../../lib/format";
import type { Rights } from "../../lib/rights";
import { changeQuery } from "../../lib/use_address";
import { DialogButton } from "../../parts/dialog";
import { Checkbox, Select, submitted, TextField } from "../../parts/fields";
import { Notice } from "../../parts/states";
import { parseColumns, parseConditions } from "./fields";
import { ProduceRecord } from "./produce";
import { ENDS, NUMBERS, type Query, queryOf, STARTS } from "./query";
import { Results } from "./results";
import { TrimRecords } from "./trim";

const COUNTS = { 50: "50", 200: "200", 500: "500" };
const WHERE_HELP =
  'Write conditions as in: items.0.price >= 10 and name = "Ada L" and @key ~ order. The operators are =, !=, <, <=, >, >= and ~ (contains). Write numbers without commas or units, and put other text with spaces or signs in double quotes.';

function localTime(ms: number): string {
  return time(ms).slice(0, 19).replace(" ", "T");
}

type Drafted = "start" | "offset" | "time" | "end" | "endOffset" | "endTime" | "partition" | "limit" | "filter";

function draftOf(query: Query): Record<Drafted, string> {
  return {
    start: query.start,
    offset: String(query.offset ?? 0),
    time: localTime(query.time ?? Date.now() - 3_600_000),
    end: query.until_time !== undefined ? "time" : query.until_offset !== undefined ? "offset" : "end",
    endOffset: String(query.until_offset ?? ""),
    endTime: localTime(query.until_time ?? Date.now()),
    partition: String(query.partition ?? ""),
    limit: String(query.limit ?? ""),
    filter: query.filter ?? "",
  };
}

interface QueryFormProps {
  query: Query;
  /** The conditions, as the user typed them. */
  where: string;
  onRead: () => void;
}

function QueryForm({ query, where, onRead }: QueryFormProps): VNode {
  // The draft follows the address without a new form, which would lose the focus.
  const version = JSON.stringify([query, where], (key, value: unknown) =>
    /_(format|message)$/.test(key) ? undefined : value,
  );
  const fresh = { ...draftOf(query), committed: query.read_committed ?? true, where, version };
  const [kept, setKept] = useState(fresh);
  const draft = kept.version === version ? kept : fresh;
  if (draft !== kept) setKept(draft);
  const set =
    <Key extends keyof typeof draft>(key: Key) =>
    (value: (typeof draft)[Key]) =>
      setKept({ ...draft, [key]: value });
  const read = (): void => {
    changeQuery({
      start: draft.start === "newest" ? undefined : draft.start,
      offset: draft.start === "offset" ? parseInteger(draft.offset) : undefined,
      time: draft.start === "time" ? new Date(draft.time).getTime() : undefined,
      until_offset: draft.end === "offset" ? parseInteger(draft.endOffset) : undefined,
      until_time: draft.end === "time" ? new Date(draft.endTime).getTime() : undefined,
      partition: parseInteger(draft.partition),
      limit: parseInteger(draft.limit),
      filter: draft.filter || undefined,
      where: draft.where.trim() || undefined,
      uncommitted: !draft.committed || undefined,
    });
    onRead();
  };
  return (
    <form class="toolbar record-query" onSubmit={submitted(read)}>
      <Select label="Start at" options={STARTS} value={draft.start} onChange={set("start")} />
      {draft.start === "offset" && (
        <TextField label="Offset" kind="integer" required value={draft.offset} onChange={set("offset")} />
      )}
      {draft.start === "time" && (
        <TextField label="Local time" kind="datetime-local" required value={draft.time} onChange={set("time")} />
      )}
      <Select label="Stop before" options={ENDS} value={draft.end} onChange={set("end")} />
      {draft.end === "offset" && (
        <TextField label="Stop at offset" kind="integer" required value={draft.endOffset} onChange={set("endOffset")} />
      )}
      {draft.end === "time" && (
        <TextField
          label="Stop at time"
          kind="datetime-local"
          required
          value={draft.endTime}
          onChange={set("endTime")}
        />
      )}
      <TextField
        label="Partition"
        kind="integer"
        placeholder="All"
        value={draft.partition}
        onChange={set("partition")}
      />
      <Select label="Count" options={COUNTS} value={draft.limit || "50"} onChange={set("limit")} />
      <TextField label="Filter" placeholder="Text anywhere" value={draft.filter} onChange={set("filter")} />
      <TextField
        label="Where"
        placeholder="total > 10 and user.city = Brno"
        value={draft.where}
        onChange={set("where")}
      />
      <Checkbox label="Committed only" checked={draft.committed} onChange={set("committed")} />
      <button class="primary">Read</button>
    </form>
  );
}

/** Records without a registry's prefix do not name their format. */
function FormatChoice({ query, messages }: { query: Query; messages: string[] }): VNode {
  const formats = { "": "Automatic", schema: "By schema id", bytes: "Bytes", ...NUMBERS };
  const options = { ...formats, ...Object.fromEntries(messages.map((name) => [name, name])) };
  const choice = (label: string, part: "key" | "value"): VNode => (
    <Select
      label={label}
      options={options}
      value={query[`${part}_message`] ?? query[`${part}_format`] ?? ""}
      onChange={(name) =>
        changeQuery({
          [`${part}_message`]: messages.includes(name) ? name : undefined,
          [`${part}_format`]: name && !messages.includes(name) ? name : undefined,
        })
      }
    />
  );
  return (
    <div class="toolbar">
      {choice("Decode keys as", "key")}
      {choice("Decode values as", "value")}
    </div>
  );
}

export function Records({ topic, rights, address }: { topic: string; rights: Rights; address: Address }): VNode {
  const query = queryOf(address.query);
  const where = address.query.get("where") ?? "";
  const listed = address.query.get("columns") ?? "";
  const columns = useMemo(() => parseColumns(listed), [listed]);
  const follow = address.query.has("follow");
  const { data: formats = { registry: false, messages: [], registered: [] } } = usePoll<Api["RecordFormats"]>(
    topicPath(topic, "/records/formats"),
    null,
  );
  const [round, setRound] = useState(0);
  const [produced, setProduced] = useState<Api["Position"]>();
  const reread = (): void => setRound((last) => last + 1);
  const onProduced = (position: Api["Position"]): void => {
    setProduced(position);
    if (!follow) reread();
  };
  return (
    <section class="card">
      <QueryForm query={query} where={where} onRead={reread} />
      <div class="record-tools">
        <FormatChoice query={query} messages={formats.messages} />
        <div class="actions">
          <button aria-pressed={follow} onClick={() => changeQuery({ follow: !follow || undefined })}>
            Follow
          </button>
          <DialogButton label="Produce" refusal={rights.refusal("WRITE")}>
            {(close) => <ProduceRecord topic={topic} formats={formats} onDone={onProduced} onClose={close} />}
          </DialogButton>
          <DialogButton label="Trim" refusal={rights.refusal("DELETE")} class="danger">
            {(close) => <TrimRecords topic={topic} partition={query.partition} onDone={reread} onClose={close} />}
          </DialogButton>
        </div>
      </div>
      {produced && (
        <Notice tone="good">
          Produced to{" "}
          <a href={links.records(topic, { start: "offset", ...produced })}>
            partition {produced.partition} at offset {produced.offset}
          </a>
          .
        </Notice>
      )}
      {parseConditions(where) ? (
        <Results key={JSON.stringify([query, round])} topic={topic} query={query} follow={follow} columns={columns} />
      ) : (
        <Notice tone="bad">{WHERE_HELP}</Notice>
      )}
    </section>
  );
}
