import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { links } from "../../lib/address";
import { visible } from "../../lib/format";
import { Card } from "../../parts/layout";
import { Loading } from "../../parts/states";
import { outageOf } from "./outage";

export function Fenced({ id }: { id: number }): VNode {
  const { data, error } = usePoll<Api["ControllerStatus"]>("/controller");
  const cluster = usePoll<Api["Cluster"]>("/cluster", null).data;
  const isDrained =
    cluster?.hides_topics === false &&
    cluster.partitions > 0 &&
    cluster.brokers.some((broker) => broker.id === id && !broker.replicas);
  const { since, why, next } = outageOf(id, error ? undefined : data, Date.now());
  return (
    <Card title="This broker is fenced">
      {data || error ? (
        <dl class="explanation">
          <dt>Since</dt>
          <dd>{since}</dd>
          <dt>Why</dt>
          <dd>{visible(why)}</dd>
          <dt>What to do</dt>
          <dd>
            <p>
              {isDrained ? "It has no replicas, so nothing depends on it." : `${next} It then catches up by itself.`}
            </p>
            <p>
              If its machine or disk is lost, keep the old node off, and start a new one with <code>node.id={id}</code>{" "}
              and an empty disk. To do without this broker,{" "}
              <a href={links.broker(id, "decommission")}>remove it from the cluster</a>.
            </p>
          </dd>
        </dl>
      ) : (
        <Loading />
      )}
    </Card>
  );
}
