import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { call, topicPath } from "../../api/client";
import type { Api } from "../../api/types";
import { parseInteger } from "../../lib/address";
import { parsePairs } from "../../lib/data";
import { Dialog } from "../../parts/dialog";
import { Checkbox, TextArea, TextField } from "../../parts/fields";
import { AS_TEXT, encoded, EncodingFields } from "./encoding";

interface ProduceProps {
  topic: string;
  formats: Api["RecordFormats"];
  onDone: (position: Api["Position"]) => void;
  onClose: () => void;
}

export function ProduceRecord({ topic, formats, onDone, onClose }: ProduceProps): VNode {
  const [key, setKey] = useState("");
  const [value, setValue] = useState("");
  const [tombstone, setTombstone] = useState(false);
  const [headers, setHeaders] = useState("");
  const [partition, setPartition] = useState("");
  const usual = (part: "key" | "value"): typeof AS_TEXT => ({
    ...AS_TEXT,
    kind: formats.registered.includes(part) ? "registry" : "text",
    subject: `${topic}-${part}`,
  });
  // The formats may arrive after the dialog has opened.
  const [keyEncoding = usual("key"), setKeyEncoding] = useState<typeof AS_TEXT>();
  const [valueEncoding = usual("value"), setValueEncoding] = useState<typeof AS_TEXT>();
  const produce = async (): Promise<void> => {
    const record = {
      partition: parseInteger(partition),
      key: key ? encoded(key, keyEncoding) : null,
      value: tombstone ? null : encoded(value, valueEncoding),
      headers: parsePairs(headers).map(([name, text]) => ({ key: name, value: { text } })),
    };
    onDone(await call("POST", topicPath(topic, "/records"), record));
  };
  return (
    <Dialog
      title="Produce a record"
      verb="Produce"
      confirm={tombstone ? topic : undefined}
      submit={produce}
      ignoresEnter
      onClose={onClose}
    >
      <div class="columns wide-first">
        <TextField label="Key" placeholder="Null" value={key} onChange={setKey} />
        <EncodingFields part="Key" formats={formats} value={keyEncoding} onChange={setKeyEncoding} />
      </div>
      {!tombstone && (
        <div class="columns wide-first">
          <TextArea label="Value" rows={8} value={value} onChange={setValue} />
          <EncodingFields part="Value" formats={formats} value={valueEncoding} onChange={setValueEncoding} />
        </div>
      )}
      <Checkbox
        label="Tombstone, which deletes the key from a compacted topic"
        checked={tombstone}
        onChange={setTombstone}
      />
      <div class="columns wide-first">
        <TextArea label="Headers" hint="One name=value on each line." rows={2} value={headers} onChange={setHeaders} />
        <TextField label="Partition" kind="integer" placeholder="Automatic" value={partition} onChange={setPartition} />
      </div>
    </Dialog>
  );
}
