import type { VNode } from "preact";
import { useContext } from "preact/hooks";
import { topicPath } from "../../api/client";
import { ConsoleContext } from "../../api/context";
import { usePoll } from "../../api/use_poll";
import { useTopicRights } from "../../api/use_rights";
import { type Address, href, links } from "../../lib/address";
import { Configs } from "../../parts/configs";
import { DialogButton } from "../../parts/dialog";
import { PageHeader, Tabs } from "../../parts/layout";
import { Failure } from "../../parts/states";
import { GroupList } from "../groups/groups";
import { Records } from "../records/records";
import { DeleteTopic } from "./dialogs";
import { Partitions } from "./partitions";

export function TopicPage({ topic, address }: { topic: string; address: Address }): VNode {
  const tab = ["records", "consumers", "configuration"].find((name) => name === address.path[2]);
  const parent = { label: "Topics", href: href(["topics"]) };
  const { error, refresh } = usePoll(topicPath(topic, "?limit=1"), null);
  const rights = useTopicRights(topic);
  const { cluster } = useContext(ConsoleContext);
  // Delete on the cluster is enough too, but no response reports it. It comes with All, which includes Alter.
  const deletionRefusal = cluster.denies("ALTER") ? rights.refusal("DELETE") : null;
  if (error?.status === 404)
    return (
      <>
        <PageHeader title={topic} parent={parent} />
        <section class="card">
          <Failure error={error} retry={refresh} />
        </section>
      </>
    );
  return (
    <>
      <PageHeader title={topic} parent={parent}>
        {cluster.denies("DESCRIBE") ? (
          <button aria-disabled title="You need Alter on the cluster.">
            Reassign
          </button>
        ) : (
          <a class="button" href={links.reassignments({ topics: topic })}>
            Reassign
          </a>
        )}
        <DialogButton label="Delete topic" class="danger" refusal={deletionRefusal}>
          {(close) => <DeleteTopic topic={topic} onClose={close} />}
        </DialogButton>
      </PageHeader>
      <Tabs
        tabs={[
          { label: "Partitions", href: links.topic(topic), current: tab === undefined },
          { label: "Records", href: links.records(topic), current: tab === "records" },
          { label: "Consumers", href: href(["topics", topic, "consumers"]), current: tab === "consumers" },
          { label: "Configuration", href: href(["topics", topic, "configuration"]), current: tab === "configuration" },
        ]}
      />
      {tab === undefined && <Partitions topic={topic} rights={rights} address={address} />}
      {tab === "records" && <Records topic={topic} rights={rights} address={address} />}
      {tab === "consumers" && <GroupList topic={topic} address={address} />}
      {tab === "configuration" && (
        <Configs owner={{ kind: "topic", name: topic, path: topicPath(topic, "/configs"), rights }} address={address} />
      )}
    </>
  );
}
