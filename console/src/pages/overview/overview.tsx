import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { useHealth } from "../../api/use_health";
import { usePoll } from "../../api/use_poll";
import { Card, Name, PageHeader } from "../../parts/layout";
import { Loaded, Loading } from "../../parts/states";
import { Brokers, Quorum } from "./brokers";
import { Health } from "./health";
import { LaggingGroups } from "./lagging";
import { Traffic } from "./traffic";

export function OverviewPage(): VNode {
  const cluster = usePoll<Api["Cluster"]>("/cluster");
  const health = useHealth();
  // Only an active controller fences a broker that is down.
  const confirmed = !cluster.error && health.data?.controller !== null;
  const quorum = cluster.error ? null : cluster.data?.quorum;
  return (
    <>
      <PageHeader title="Overview">
        {cluster.data && (
          <span class="muted">
            Cluster <Name text={cluster.data.cluster_id} />
          </span>
        )}
      </PageHeader>
      <Health polled={health} />
      <LaggingGroups />
      <Traffic />
      <div class="columns wide-first">
        <Card title="Brokers">
          <Loaded from={cluster}>{(data) => <Brokers cluster={data} confirmed={confirmed} />}</Loaded>
        </Card>
        <Card title="Controller quorum" aside={quorum && <span class="muted">Epoch {quorum.epoch}</span>}>
          {cluster.data || cluster.error ? <Quorum quorum={quorum ?? null} /> : <Loading />}
        </Card>
      </div>
    </>
  );
}
