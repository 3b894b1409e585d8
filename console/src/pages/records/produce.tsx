import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { call, topicPath } from "../../api/client";
import type { Api } from "../../api/types";
import { parseInteger } from "../../lib/address";
import { fromHex, parsePairs } from "../../lib/data";
import { Dialog } from "../../parts/dialog";
import { Checkbox, Select, TextArea, TextField } from "../../parts/fields";

interface ProduceProps {
  topic: string;
  onDone: (position: Api["Position"]) => void;
  onClose: () => void;
}

export function ProduceRecord({ topic, onDone, onClose }: ProduceProps): VNode {
  const [key, setKey] = useState("");
  const [value, setValue] = useState("");
  const [tombstone, setTombstone] = useState(false);
  const [headers, setHeaders] = useState("");
  const [partition, setPartition] = useState("");
  const [encoding, setEncoding] = useState("text");
  const produce = async (): Promise<void> => {
    const encode = (text: string): Api["Data"] => (encoding === "hex" ? fromHex(text) : { text });
    const record = {
      partition: parseInteger(partition),
      key: key ? encode(key) : null,
      value: tombstone ? null : encode(value),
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
      onClose={onClose}
    >
      <TextField label="Key" placeholder="Null" value={key} onChange={setKey} />
      {!tombstone && <TextArea label="Value" rows={5} value={value} onChange={setValue} />}
      <Checkbox
        label="Tombstone, which deletes the key from a compacted topic"
        checked={tombstone}
        onChange={setTombstone}
      />
      <TextArea label="Headers" hint="One name=value on each line." rows={2} value={headers} onChange={setHeaders} />
      <div class="columns">
        <TextField label="Partition" kind="integer" placeholder="Automatic" value={partition} onChange={setPartition} />
        <Select label="Encoding" options={{ text: "UTF-8 text", hex: "Hex" }} value={encoding} onChange={setEncoding} />
      </div>
    </Dialog>
  );
}
