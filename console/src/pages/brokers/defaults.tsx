import type { VNode } from "preact";
import type { Address } from "../../lib/address";
import { Configs } from "../../parts/configs";
import { PageHeader } from "../../parts/layout";

export function DefaultsPage({ address }: { address: Address }): VNode {
  return (
    <>
      <PageHeader title="Cluster defaults" />
      <p class="muted">
        A value set here applies to every broker and topic without its own setting. For a key that is not set, each
        broker uses its file, or else the value shown.
      </p>
      <Configs owner={{ kind: "cluster", name: "all brokers", path: "/cluster/configs" }} address={address} />
    </>
  );
}
