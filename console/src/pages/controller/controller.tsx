import type { VNode } from "preact";
import { type Address, href, links } from "../../lib/address";
import { PageHeader, Tabs } from "../../parts/layout";
import { History } from "./history";
import { Reassignments } from "./reassignments";
import { Status } from "./status";

export function ControllerPage({ address }: { address: Address }): VNode {
  const tab = ["reassignments", "history"].find((name) => name === address.path[1]);
  return (
    <>
      <PageHeader title="Controller" />
      <Tabs
        tabs={[
          { label: "Status", href: href(["controller"]), current: tab === undefined },
          { label: "Reassignments", href: links.reassignments(), current: tab === "reassignments" },
          { label: "Partition history", href: href(["controller", "history"]), current: tab === "history" },
        ]}
      />
      {tab === undefined && <Status />}
      {tab === "reassignments" && <Reassignments address={address} />}
      {tab === "history" && <History address={address} />}
    </>
  );
}
