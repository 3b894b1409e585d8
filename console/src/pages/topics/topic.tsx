import type { VNode } from "preact";
import { useContext, useLayoutEffect, useRef } from "preact/hooks";
import { topicPath } from "../../api/client";
import { ConsoleContext } from "../../api/context";
import { usePoll } from "../../api/use_poll";
import { useTopicRights } from "../../api/use_rights";
import { type Address, href, parseAddress } from "../../lib/address";
import { replaceAddress } from "../../lib/use_address";
import { Configs } from "../../parts/configs";
import { DialogButton } from "../../parts/dialog";
import { PageHeader, Tabs } from "../../parts/layout";
import { ReassignButton } from "../../parts/reassign";
import { Failure, Loading } from "../../parts/states";
import { GroupList } from "../groups/groups";
import { Records } from "../records/records";
import { DeleteTopic } from "./dialogs";
import { defaultTab } from "./facts";
import { Partitions } from "./partitions";
import { TopicSummary } from "./summary";

const EXISTS_INTERVAL_MS = 10_000;

export function TopicPage({ topic, address }: { topic: string; address: Address }): VNode {
  const tab = ["records", "partitions", "consumers", "configuration"].find((name) => name === address.path[2]);
  const parent = { label: "Topics", href: href(["topics"]) };
  const { error, refresh } = usePoll(topicPath(topic, "?limit=1"), EXISTS_INTERVAL_MS);
  const rights = useTopicRights(topic);
  const { cluster } = useContext(ConsoleContext);
  // Delete on the cluster is enough too, but no response reports it. It comes with All, which includes Alter.
  const deletionRefusal = cluster.denies("ALTER") ? rights.refusal("DELETE") : null;
  useLayoutEffect(() => {
    // The browser reports a click on a link later, so `address` may be an earlier one.
    if (tab !== undefined || !rights.settled || href(parseAddress(location.hash).path) !== href(address.path)) return;
    const chosen = defaultTab(address.query, rights.refusal("READ") === null);
    replaceAddress(href(["topics", topic, chosen], Object.fromEntries(address.query)));
  }, [tab, rights, topic, address]);
  const search = useRef<Record<string, string>>({}); // of the Records tab, for the way back to it
  if (tab === "records") search.current = Object.fromEntries(address.query);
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
        <ReassignButton topic={topic} />
        <DialogButton label="Delete topic" class="danger" refusal={deletionRefusal}>
          {(close) => <DeleteTopic topic={topic} onClose={close} />}
        </DialogButton>
      </PageHeader>
      {!rights.denies("DESCRIBE") && <TopicSummary topic={topic} rights={rights} />}
      <Tabs
        tabs={[
          { label: "Records", href: href(["topics", topic, "records"], search.current), current: tab === "records" },
          { label: "Partitions", href: href(["topics", topic, "partitions"]), current: tab === "partitions" },
          { label: "Consumers", href: href(["topics", topic, "consumers"]), current: tab === "consumers" },
          { label: "Configuration", href: href(["topics", topic, "configuration"]), current: tab === "configuration" },
        ]}
      />
      {tab === undefined && <Loading />}
      {tab === "partitions" && <Partitions topic={topic} rights={rights} address={address} />}
      {tab === "records" && <Records topic={topic} rights={rights} address={address} />}
      {tab === "consumers" && <GroupList topic={topic} address={address} />}
      {tab === "configuration" && (
        <Configs owner={{ kind: "topic", name: topic, path: topicPath(topic, "/configs"), rights }} address={address} />
      )}
    </>
  );
}
