// Create, grow and delete a topic.
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { asApiError, call, topicPath } from "../../api/client";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { href, links, parseInteger, queryText } from "../../lib/address";
import { parsePairs } from "../../lib/data";
import { counted, duration } from "../../lib/format";
import { Dialog } from "../../parts/dialog";
import { TextArea, TextField } from "../../parts/fields";

export function CreateTopic({ onClose }: { onClose: () => void }): VNode {
  const [name, setName] = useState("");
  const [partitions, setPartitions] = useState("");
  const [replicas, setReplicas] = useState("");
  const [configs, setConfigs] = useState("");
  const create = async (): Promise<void> => {
    await call("POST", "/topics", {
      name: name.trim(),
      partitions: parseInteger(partitions),
      replication_factor: parseInteger(replicas),
      configs: Object.fromEntries(parsePairs(configs)),
    });
    location.hash = links.topic(name.trim());
  };
  return (
    <Dialog title="Create a topic" verb="Create" submit={create} onClose={onClose}>
      <TextField label="Name" required value={name} onChange={setName} />
      <div class="columns">
        <TextField
          label="Partitions"
          kind="integer"
          placeholder="Default"
          value={partitions}
          onChange={setPartitions}
        />
        <TextField
          label="Replication factor"
          kind="integer"
          placeholder="Default"
          value={replicas}
          onChange={setReplicas}
        />
      </div>
      <TextArea
        label="Configuration"
        hint="Optional. One key=value on each line."
        placeholder="cleanup.policy=compact"
        rows={3}
        value={configs}
        onChange={setConfigs}
      />
    </Dialog>
  );
}

interface TopicDialogProps {
  topic: string;
  onClose: () => void;
}

export function AddPartitions(props: TopicDialogProps & { present: number; onDone: () => void }): VNode {
  const [count, setCount] = useState(String(props.present + 1));
  const add = async (): Promise<void> => {
    await call("POST", topicPath(props.topic, "/partitions"), { count: parseInteger(count) });
    props.onDone();
  };
  return (
    <Dialog title="Add partitions" verb="Add" confirm={props.topic} submit={add} onClose={props.onClose}>
      <p>
        The topic has {counted(props.present, "partition")}. Partitions cannot be removed, and producers will send most
        keys to other partitions than before.
      </p>
      <TextField label="New total" kind="integer" required value={count} onChange={setCount} />
    </Dialog>
  );
}

export function DeleteTopic({ topic, onClose }: TopicDialogProps): VNode {
  // The name may belong to a new topic by the time the user confirms.
  const [opened] = useState(() => call<Api["Topic"]>("GET", topicPath(topic, "?limit=1")).catch(asApiError));
  const keptMs = usePoll<Api["DeletedTopicList"]>("/deleted-topics", null).data?.retention_ms;
  const remove = async (): Promise<void> => {
    const found = await opened;
    if (found instanceof Error) throw found;
    await call("DELETE", topicPath(topic, queryText({ topic_id: found.id })));
    location.hash = href(["topics"]);
  };
  return (
    <Dialog title="Delete the topic" verb="Delete" confirm={topic} submit={remove} onClose={onClose}>
      <p>
        All its records are deleted. {keptMs === 0 && "This cannot be undone."}
        {!!keptMs && `You can undelete it for ${duration(keptMs)}, unless other topics need its disk space.`}
      </p>
    </Dialog>
  );
}
