import type { VNode } from "preact";
import { FAST_PACE_MS } from "../../api/context";
import type { Api } from "../../api/types";
import { useConfirmed } from "../../api/use_health";
import { usePoll } from "../../api/use_poll";
import { type Address, href, links } from "../../lib/address";
import { hostAndPort, UNKNOWN } from "../../lib/format";
import { Configs } from "../../parts/configs";
import { Facts, Name, PageHeader, Tabs } from "../../parts/layout";
import { ReassignButton } from "../../parts/reassign";
import { Loaded } from "../../parts/states";
import { BrokerState } from "./brokers";
import { Clients } from "./clients";
import { Decommission } from "./decommission";
import { Disks } from "./disks";
import { Fenced } from "./fenced";

function Version({ path }: { path: string }): VNode {
  const { data } = usePoll<Api["BrokerVersion"]>(`${path}/version`);
  return <>{data?.version ?? UNKNOWN}</>;
}

function Status({ path, address }: { path: string; address: Address }): VNode {
  const polled = usePoll<Api["Broker"]>(path, FAST_PACE_MS);
  const confirmed = useConfirmed();
  return (
    <Loaded from={polled}>
      {(broker) => (
        <>
          <Facts
            facts={[
              ["State", <BrokerState broker={broker} confirmed={confirmed} />],
              ["Address", <Name text={hostAndPort(broker)} />],
              ["Rack", broker.rack === null ? UNKNOWN : <Name text={broker.rack} />],
              ["Version", broker.fenced ? UNKNOWN : <Version path={path} />],
            ]}
          />
          {broker.fenced ? (
            <Fenced id={broker.id} />
          ) : (
            <>
              <Disks path={path} />
              <Clients path={path} address={address} />
            </>
          )}
        </>
      )}
    </Loaded>
  );
}

export function BrokerPage({ id, address }: { id: string; address: Address }): VNode {
  const tab = ["configuration", "decommission"].find((name) => name === address.path[2]);
  const path = `/brokers/${encodeURIComponent(id)}`;
  return (
    <>
      <PageHeader title={`Broker ${id}`} parent={{ label: "Brokers", href: href(["brokers"]) }}>
        <ReassignButton />
      </PageHeader>
      <Tabs
        tabs={[
          { label: "Status", href: links.broker(id), current: tab === undefined },
          { label: "Configuration", href: links.broker(id, "configuration"), current: tab === "configuration" },
          { label: "Decommission", href: links.broker(id, "decommission"), current: tab === "decommission" },
        ]}
      />
      {tab === undefined && <Status path={path} address={address} />}
      {tab === "configuration" && (
        <Configs owner={{ kind: "broker", name: `broker ${id}`, path: `${path}/configs` }} address={address} />
      )}
      {tab === "decommission" && <Decommission id={id} path={`${path}/decommission`} />}
    </>
  );
}
