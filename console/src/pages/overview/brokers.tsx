import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { links } from "../../lib/address";
import { bytes, counted, duration, hostAndPort, integer, UNKNOWN } from "../../lib/format";
import { Name } from "../../parts/layout";
import { Badge, Empty } from "../../parts/states";
import { PagedTable } from "../../parts/table";

const SILENT_MS = 3000; // a follower fetches twice a second
export const LOW_SPACE = 0.1; // of the disk, as in the alert MoldauDiskSpaceLow

type Broker = Api["Cluster"]["brokers"][number];

function BrokerTile(props: { broker: Broker; isController: boolean; hidesTopics: boolean; confirmed: boolean }): VNode {
  const { broker, isController, confirmed } = props;
  const running = confirmed ? <Badge tone="good">Active</Badge> : <Badge>Unknown</Badge>;
  return (
    <li class={broker.fenced ? "broker fenced" : "broker"}>
      <div class="broker-name">
        <a href={links.broker(broker.id)}>
          <strong>Broker {broker.id}</strong>
        </a>
        {broker.fenced ? <Badge tone="bad">Fenced</Badge> : running}
        {broker.cordoned && <Badge tone="info">Cordoned</Badge>}
      </div>
      <div class="muted">
        <Name text={hostAndPort(broker)} />
      </div>
      {props.hidesTopics ? (
        broker.replicas > 0 && <div>{counted(broker.replicas, "replica")} of your topics</div>
      ) : (
        <div>
          {counted(broker.replicas, "replica")}, leads {integer(broker.leaders)}
        </div>
      )}
      {broker.log_dirs.map((dir) => (
        <div key={dir.path} title={dir.path}>
          {bytes(dir.free_bytes)} free <span class="unbroken">of {bytes(dir.total_bytes)}</span>{" "}
          {dir.free_bytes < LOW_SPACE * dir.total_bytes && <Badge tone="warn">Low</Badge>}
        </div>
      ))}
      {isController && <div class="accent">Active controller</div>}
    </li>
  );
}

export function Brokers({ cluster, confirmed }: { cluster: Api["Cluster"]; confirmed: boolean }): VNode {
  if (!cluster.brokers.length) return <Empty title="No broker is registered" />;
  const racks = [...new Set(cluster.brokers.map(({ rack }) => rack))].sort();
  return (
    <div class="racks">
      {racks.map((rack) => (
        <section key={rack}>
          {rack !== null ? (
            <h3>
              Rack <Name text={rack} />
            </h3>
          ) : (
            racks.length > 1 && <h3>No rack</h3>
          )}
          <ul>
            {cluster.brokers
              .filter((broker) => broker.rack === rack)
              .map((broker) => (
                <BrokerTile
                  key={broker.id}
                  broker={broker}
                  hidesTopics={cluster.hides_topics}
                  isController={confirmed && broker.id === cluster.quorum?.leader}
                  confirmed={confirmed}
                />
              ))}
          </ul>
        </section>
      ))}
    </div>
  );
}

export function Quorum({ quorum }: { quorum: Api["Quorum"] | null }): VNode {
  if (!quorum)
    return (
      <Empty title="The quorum is unknown">It takes an active controller, and the right to describe the cluster.</Empty>
    );
  type Member = Api["Quorum"]["members"][number];
  const role = ({ id, voter }: Member): VNode | string =>
    id === quorum.leader ? <Badge tone="info">Leader</Badge> : voter ? "Voter" : "Observer";
  const lastFetch = ({ id, last_fetch_age_ms: age }: Member): VNode | string => {
    if (id === quorum.leader) return UNKNOWN;
    if (age === null) return <Badge tone="warn">Never</Badge>;
    return age > SILENT_MS ? <Badge tone="warn">{duration(age)} ago</Badge> : "Just now";
  };
  return (
    <PagedTable
      rows={quorum.members}
      rowKey={(member) => quorum.members.indexOf(member)}
      columns={[
        { title: "Node", cell: ({ id }) => id },
        { title: "Role", cell: role },
        { title: "Lag", class: "number", cell: ({ lag }) => integer(lag) },
        { title: "Last fetch", class: "number", cell: lastFetch },
      ]}
    />
  );
}
