// Resets a group's offsets in two steps. The second commits exactly what the first has shown.
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { call } from "../../api/client";
import type { Api } from "../../api/types";
import { parseInteger, queryText } from "../../lib/address";
import { capitalized, integer } from "../../lib/format";
import { Dialog } from "../../parts/dialog";
import { Select, TextField } from "../../parts/fields";
import { Name } from "../../parts/layout";
import { Notice } from "../../parts/states";
import { type Column, PagedTable, partitionKey } from "../../parts/table";
import { offsetTitle } from "./parts";

type Change = Api["OffsetPreview"]["offsets"][number];

const TARGETS = {
  earliest: "The earliest offset",
  latest: "The latest offset",
  time: "A time",
  ago: "Some minutes ago",
  offset: "An offset",
  shift: "A shift from the committed offset",
};

const NUMBER_LABELS: Record<string, string> = { ago: "Minutes", offset: "Offset", shift: "Shift; negative to go back" };

const columnsOf = (group: Api["Group"]): Column<Change>[] => [
  { title: "Partition", cell: (change) => <Name text={partitionKey(change)} /> },
  { title: offsetTitle(group), class: "number", cell: ({ committed }) => integer(committed) },
  { title: "New offset", class: "number", cell: ({ offset }) => <strong>{integer(offset)}</strong> },
  { title: "New lag", class: "number", cell: ({ offset, end_offset }) => integer(end_offset - offset) },
];

function basisOf(changes: Change[]): string {
  return changes.map((change) => `${change.topic_id} ${partitionKey(change)} ${change.committed ?? ""}`).join();
}

export interface ResetScope {
  topic?: string;
  partition?: number;
}

export function ResetOffsets(props: {
  group: Api["Group"];
  scope: ResetScope;
  onDone: () => void;
  onClose: () => void;
}): VNode {
  const { id, members } = props.group;
  const [form, setForm] = useState({
    to: "earliest",
    topic: props.scope.topic ?? "",
    partition: String(props.scope.partition ?? ""),
    number: "",
    time: "",
  });
  // A preview belongs to the form that it was made from, which may have changed while it loaded.
  const [previewed, setPreviewed] = useState<{ form: typeof form; changes: Change[]; loss: string | undefined }>();
  const changes = previewed?.form === form ? previewed.changes : undefined;
  const set = (key: keyof typeof form) => (value: string) => setForm({ ...form, [key]: value });
  const numberLabel = NUMBER_LABELS[form.to];

  const compute = (): Promise<Api["OffsetPreview"]> => {
    const number = numberLabel ? parseInteger(form.number) : undefined;
    const target =
      form.to === "ago"
        ? { to: "time", value: Date.now() - 60_000 * (number ?? 0) }
        : { to: form.to, value: form.to === "time" ? new Date(form.time).getTime() : number };
    const body = { ...target, topic: form.topic.trim() || undefined, partition: parseInteger(form.partition) };
    return call("POST", `/group/offsets/preview${queryText({ id })}`, body);
  };
  const preview = async (): Promise<false> => {
    const { offsets, loss } = await compute();
    if (!offsets.length) throw new Error("The group has no committed offsets. Name a topic.");
    setPreviewed({ form, changes: offsets, loss });
    return false;
  };
  const commit = async (): Promise<void> => {
    if (basisOf((await compute()).offsets) !== basisOf(changes ?? [])) {
      setPreviewed(undefined);
      throw new Error(
        "The group has committed offsets since the preview, or a topic was created again, so nothing was changed. Preview again.",
      );
    }
    const offsets = changes?.map(({ topic, topic_id, partition, offset }) => ({ topic, topic_id, partition, offset }));
    await call("PUT", `/group/offsets${queryText({ id })}`, { offsets });
    props.onDone();
  };
  return (
    <Dialog
      title="Reset offsets"
      verb={changes ? "Reset" : "Preview"}
      confirm={changes && id}
      submit={changes ? commit : preview}
      onClose={props.onClose}
    >
      {members.length > 0 && (
        <Notice tone="warn">The group has members. Stop them before you reset its offsets.</Notice>
      )}
      {props.group.type === "share" && (
        <p>Every record from the new offset on is delivered, even if it was accepted before.</p>
      )}
      <div class="columns">
        {" "}
        <TextField label="Topic" placeholder="All of the group" value={form.topic} onChange={set("topic")} />
        <TextField
          label="Partition"
          kind="integer"
          placeholder="All"
          value={form.partition}
          onChange={set("partition")}
        />
      </div>
      <Select label="Reset to" options={TARGETS} value={form.to} onChange={set("to")} />
      {form.to === "time" && (
        <TextField label="Local time" kind="datetime-local" required value={form.time} onChange={set("time")} />
      )}
      {numberLabel && (
        <TextField label={numberLabel} kind="integer" required value={form.number} onChange={set("number")} />
      )}
      {changes && previewed?.loss && <Notice tone="warn">{capitalized(previewed.loss)}.</Notice>}
      {changes && ["offset", "shift"].includes(form.to) && (
        <small>An offset outside a log is moved to its nearest end.</small>
      )}
      {changes && <PagedTable columns={columnsOf(props.group)} rows={changes} rowKey={partitionKey} />}
    </Dialog>
  );
}
